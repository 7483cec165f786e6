#!/bin/sh
# Runs a three-node cluster on this machine. Builds the program first if it is missing or out of date.
# All arguments, such as --tls, are passed to `akkaraft cluster`; see --help.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cd "$here"
output=src/AkkaRaft.Node/bin/Release/net10.0
program=$output/akkaraft

if [ ! -x "$program" ] || [ -n "$(find src build Directory.* \
    \( -name bin -o -name obj \) -prune -o \
    \( -name '*.cs' -o -name '*.csproj' -o -name '*.props' -o -name '*.targets' -o -name '*.proto' -o -name '*.conf' \
    -o -name '*.js' -o -name '*.css' -o -name '*.html' \) \
    -newer "$program" -print | head -n 1)" ]; then
    echo "Building akkaraft. The first build takes a minute or two ..." >&2
    # The compiler runs too briefly to gain from profiling itself, which costs a fifth of the build.
    DOTNET_TieredPGO=0 dotnet build src/AkkaRaft.Node -c Release -nologo -v minimal >&2
    touch "$program"
fi

exec "$program" cluster "$@"
