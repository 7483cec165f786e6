#!/usr/bin/env bash
# .NET 10.0.12 on Linux: FileStream.Flush(flushToDisk: true) and RandomAccess.FlushToDisk return normally when fsync fails.
#
# Guess: both throw an IOException, as a failed write does.
# Seen: strace makes each fsync of the file fail with EIO, and then with ENOSPC. Both times the output is
#   Flush: returned, FlushToDisk: returned, fsync: -1
# Why it matters: a program takes a file for durable, and deletes the older copy. Only libc's own result shows the failure.
# Needs strace.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using System.Runtime.InteropServices;

using var file = File.Create("data");
file.WriteByte(1);
var flush = Outcome(() => file.Flush(flushToDisk: true));
var flushToDisk = Outcome(() => RandomAccess.FlushToDisk(file.SafeFileHandle));
Console.Error.WriteLine(RuntimeInformation.FrameworkDescription);
Console.WriteLine($"Flush: {flush}, FlushToDisk: {flushToDisk}, fsync: {fsync(file.SafeFileHandle)}");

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
dotnet build -o program -nologo -v quiet >/dev/null
for error in EIO ENOSPC; do
  seen=$(strace -f -o trace -e trace=fsync -e "inject=fsync:error=$error" program/finding)
  failed=$(grep -c INJECTED trace)
  echo "$failed calls of fsync failed with $error. $seen"
  [ "$failed" -eq 3 ]
  [ "$seen" = "Flush: returned, FlushToDisk: returned, fsync: -1" ]
done
