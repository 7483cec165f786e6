#!/usr/bin/env bash
# Runs three hosts with the library's defaults under full load, and fails if there is an election.
# Usage: load.sh [SECONDS] [FIRST_PORT]
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
seconds=${1:-600} port=${2:-7601}
dotnet build "$root/tests/UserHost" -c Release -nologo -v quiet
dotnet build "$root/tests/AkkaRaft.Benchmarks" -c Release -nologo -v quiet
folder=$(mktemp -d)
trap 'kill $(jobs -p); wait; rm -rf "$folder"' EXIT
cd "$folder"

# Copies, so that a build during the run changes nothing.
cp -r "$root/tests/UserHost/bin/Release/net10.0" host
cp -r "$root/src/AkkaRaft.Node/bin/Release/net10.0" tool
cp -r "$root/tests/AkkaRaft.Benchmarks/bin/Release/net10.0" benchmarks
for id in a b c; do
    host/UserHost $id "a=127.0.0.1:$port,b=127.0.0.1:$((port + 1)),c=127.0.0.1:$((port + 2))" >$id.log 2>&1 &
done
timeout 120 sh -c 'until grep -q "The cluster is ready" a.log; do sleep 1; done' || { cat ./*.log; exit 1; }

leaders() { cat ./*.log | grep -c 'is Leader'; }
before=$(leaders)
contact=akka.tcp://shop@127.0.0.1:$port/user/raft
printf '{"workload": "Sets", "clients": 256, "seconds": %s}\n' "$seconds" |
    benchmarks/AkkaRaft.Benchmarks load --kind AkkaRaft --keys 1000 --value-bytes 256 --contact "$contact" | tee result.json
grep -q '"errors":0,' result.json
tool/akkaraft status --contact "$contact"
grep -hE 'Candidate|is Leader|heartbeats late' ./*.log
echo "Elections under load: $(($(leaders) - before))"
[ "$(leaders)" = "$before" ]
