#!/usr/bin/env bash
# .NET on Linux: FileStream.Flush(flushToDisk: true) and RandomAccess.FlushToDisk return normally when fsync fails. Only libc's own result
# shows the failure. This script needs strace, which makes each fsync fail.
#
# Workaround: the direct calls of libc to sync a file, in src/AkkaRaft/FileSystem/DiskSync.cs.
source "$(dirname "$0")/common.sh"

build <<'CSHARP'
using System.Runtime.InteropServices;

using var file = File.Create("data");
file.WriteByte(1);
var flush = Outcome(() => file.Flush(flushToDisk: true));
var flushToDisk = Outcome(() => RandomAccess.FlushToDisk(file.SafeFileHandle));
Console.WriteLine($"Flush: {flush}");
Console.WriteLine($"FlushToDisk: {flushToDisk}");
Console.WriteLine($"fsync: {fsync(file.SafeFileHandle)}");

static string Outcome(Action sync)
{
    try
    {
        sync();
        return "returned";
    }
    catch (IOException)
    {
        return "threw";
    }
}

[DllImport("libc")]
static extern int fsync(SafeHandle file);
CSHARP
for error in EIO ENOSPC; do
    strace -f -o trace -e trace=fsync -e "inject=fsync:error=$error" out/upstream
    echo "failed with $error: $(grep -c INJECTED trace)"
done >seen
expect <<'EXPECTED'
surprise Flush: returned
surprise FlushToDisk: returned
control  fsync: -1
control  failed with EIO: 3
surprise Flush: returned
surprise FlushToDisk: returned
control  fsync: -1
control  failed with ENOSPC: 3
EXPECTED
