# What the scripts in this folder share. Each reproduces a surprise in a dependency, with the versions that AkkaRaft uses.
#
# Exit codes:
#   0  The surprise still exists.
#   1  The surprise is gone. The message is the "Workaround:" paragraph of the script's header.
#   2  The script is broken, and proves nothing: it did not build or run, a control failed, or only a part of the surprise has changed.
# shellcheck shell=bash
set -euo pipefail
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1

script=$(realpath "$0")
root=$(realpath "$(dirname "$script")/../..")
folder=$(mktemp -d)
verdict=broken

# Only `expect` changes the verdict. So no failing command can look like a result, whatever its exit code is.
finish() {
    rm -rf "$folder"
    case $verdict in
        exists)
            echo "The surprise still exists."
            exit 0
            ;;
        gone)
            echo "FIXED UPSTREAM: the surprise of ${script##*/} is gone. Delete the script, and what it names below."
            sed -n '/^# Workaround:/,/^[^#]/s/^# \(.*\)/\1/p' "$script"
            exit 1
            ;;
        *)
            echo "BROKEN: ${script##*/} has no result. Repair it, and keep its workaround."
            exit 2
            ;;
    esac
}
trap finish EXIT
cd "$folder"

# build PACKAGE...: compiles the C# on standard input to out/upstream. It happens outside the checkout, whose build rules do not apply.
# Name each package whose version matters. NuGet would give an indirect dependency its lowest version instead of ours.
# shellcheck disable=SC2120 # The arguments are optional.
build() {
    local framework package references=
    framework=$(sed -n 's|.*<TargetFramework>\(.*\)</TargetFramework>.*|\1|p' "$root/Directory.Build.props")
    for package in "$@"; do
        references+="<PackageReference Include=\"$package\" />"
    done

    cat >Program.cs
    cp "$root/global.json" "$root/Directory.Packages.props" .
    cat >upstream.csproj <<PROJECT
<Project Sdk="${PROJECT_SDK:-Microsoft.NET.Sdk}">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>$framework</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
    <Nullable>enable</Nullable>
    <NuGetAudit>false</NuGetAudit>
  </PropertyGroup>
  <ItemGroup>$references</ItemGroup>
</Project>
PROJECT
    dotnet build --configuration Release --output out --verbosity quiet >build.log 2>&1 || { cat build.log; exit; }
}

# run ARGUMENT...: runs the program, with a deadline.
# shellcheck disable=SC2120 # The arguments are optional.
run() { timeout --kill-after 10 2m out/upstream "$@"; }

# expect: compares the file `seen` with standard input, line by line, and ends the script.
# A line that begins with "control  " must always match. A line that begins with "surprise " matches until the dependency is fixed.
expect() {
    local expected seen line unchanged=0 changed=0
    mapfile -t expected
    mapfile -t seen <seen
    printf '%s\n' "${expected[@]}" | cut -c10- | diff --label expected --label seen --unified=100 - seen || true
    [ "${#seen[@]}" -eq "${#expected[@]}" ] || exit

    for line in "${!expected[@]}"; do
        case ${expected[line]} in
            "control  ${seen[line]}") ;;
            "surprise ${seen[line]}") unchanged=$((unchanged + 1)) ;;
            "surprise "*) changed=$((changed + 1)) ;;
            *) exit ;;
        esac
    done

    if [ "$changed" -eq 0 ]; then
        verdict=exists
    elif [ "$unchanged" -eq 0 ]; then
        verdict=gone
    fi
    exit
}

# holds CONDITION: prints whether a condition of shell arithmetic is true.
holds() { if (($1)); then echo True; else echo False; fi; }
