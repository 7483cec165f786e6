#!/bin/sh
# Runs a three-node cluster on this machine. Builds the program first if it is missing or out of date.
# --precompile builds it for faster starts. All other arguments, such as --tls, are passed to `akkaraft cluster`; see --help.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cd "$here"
output=src/AkkaRaft.Node/bin/Release/net10.0
program=$output/akkaraft

precompile=false
for argument; do
    shift
    case $argument in
        --precompile) precompile=true; continue ;;
        --help | -h | '-?')
            echo "The script's own option:"
            echo "  --precompile  Build a minute longer, so that nodes start about twice as fast. It has an effect only on Linux x64."
            echo ;;
    esac
    set -- "$@" "$argument"
done

precompiled=false
if [ -e "$output/precompiled" ]; then precompiled=true; fi

if [ ! -x "$program" ] || [ $precompile != $precompiled ] || [ -n "$(find src Directory.* \
    \( -name bin -o -name obj \) -prune -o \
    \( -name '*.cs' -o -name '*.csproj' -o -name '*.props' -o -name '*.targets' -o -name '*.proto' -o -name '*.conf' \
    -o -name '*.js' -o -name '*.css' -o -name '*.html' \) \
    -newer "$program" -print | head -n 1)" ]; then
    echo "Building akkaraft. The first build takes a minute or two ..." >&2
    # The compiler runs too briefly to gain from profiling itself, which costs a fifth of the build.
    DOTNET_TieredPGO=0 dotnet build src/AkkaRaft.Node -c Release -nologo -v minimal -p:CompileAhead=$precompile >&2
    touch "$program"
fi

exec "$program" cluster "$@"
