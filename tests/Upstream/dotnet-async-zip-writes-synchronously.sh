#!/usr/bin/env bash
# .NET 10.0.12, System.IO.Compression: the asynchronous methods of ZipArchive still write synchronously to a stream that cannot seek.
#
# Guess: with CreateAsync, OpenAsync, WriteAsync and DisposeAsync, which .NET 10 has added, the target gets only asynchronous writes.
# Seen: closing an entry with DisposeAsync calls the target's synchronous Write.
# Why it matters: ASP.NET Core refuses such writes, so a ZIP file still cannot go straight into the body of a response.
# Source: dotnet/runtime#1560 asked for the asynchronous methods for this reason.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings>
  </PropertyGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using System.IO.Compression;

var target = new Target { Step = "create" };
var zip = await ZipArchive.CreateAsync(target, ZipArchiveMode.Create, leaveOpen: true, entryNameEncoding: null);
target.Step = "open";
var entry = await zip.CreateEntry("group").OpenAsync();
target.Step = "write";
await entry.WriteAsync(new byte[100_000]);
target.Step = "close the entry";
await entry.DisposeAsync();
target.Step = "close the archive";
await zip.DisposeAsync();
Console.WriteLine($"synchronous writes in: {string.Join(", ", target.Synchronous.Distinct())}");

sealed class Target : MemoryStream
{
    public string Step { get; set; } = "";
    public List<string> Synchronous { get; } = [];
    public override bool CanSeek => false;
    public override void Write(byte[] buffer, int offset, int count) => Synchronous.Add(Step);
    public override void Write(ReadOnlySpan<byte> buffer) => Synchronous.Add(Step);
    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken stop) => Task.CompletedTask;
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken stop = default) => ValueTask.CompletedTask;
}
CSHARP
dotnet build -o program -nologo -v quiet >/dev/null
dotnet --list-runtimes | grep -o 'NETCore.App 10[^ ]*'
seen=$(program/finding)
echo "$seen"
[ "$seen" = "synchronous writes in: close the entry" ]
