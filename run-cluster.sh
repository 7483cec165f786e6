#!/bin/sh
# Runs a three-node cluster on this machine. Builds the program first if it is missing or out of date.
# All arguments are passed to `akkaraft cluster`; see `./run-cluster.sh --help`.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cd "$here"
program=src/AkkaRaft.Node/bin/Release/net10.0/akkaraft

if [ ! -x "$program" ] || [ -n "$(find src Directory.Build.props Directory.Build.targets Directory.Packages.props \
    \( -name bin -o -name obj \) -prune -o \
    \( -name '*.cs' -o -name '*.csproj' -o -name '*.props' -o -name '*.targets' -o -name '*.proto' -o -name '*.conf' \
    -o -name '*.js' -o -name '*.css' -o -name '*.html' \) \
    -newer "$program" -print | head -n 1)" ]; then
    echo "Building akkaraft. The first build takes a few minutes ..." >&2
    dotnet build src/AkkaRaft.Node -c Release -nologo -v minimal -p:RunAnalyzers=false -p:CompileAhead=true >&2
    touch "$program"
fi

exec "$program" cluster "$@"
