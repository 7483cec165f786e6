#!/usr/bin/env bash
# .NET: the asynchronous methods of ZipArchive still write synchronously to a stream that cannot seek. ASP.NET Core refuses such writes to a
# response.
#
# Workaround: DeliverAsync in src/AkkaRaft.Sharding/Hosting/RegionBackup.cs writes to a file first. A repeated attempt needs that file too,
# so only this reason for it can go.
source "$(dirname "$0")/common.sh"

build <<'CSHARP'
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
Console.WriteLine($"writes synchronously: {target.Synchronous.Count > 0}");
Console.Error.WriteLine($"synchronous writes in: {string.Join(", ", target.Synchronous.Distinct())}");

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
run >seen
expect <<'EXPECTED'
surprise writes synchronously: True
EXPECTED
