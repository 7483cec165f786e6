using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Hosting;

/// <summary>In a host, because the TestKit gives each state machine a digest of its own, and those are not paced.</summary>
[Trait("Lane", "ci")]
public sealed class ComparisonPaceTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkaraft-hosts-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_comparison_after_a_snapshot_waits_a_second_for_each_2_MiB()
    {
        var address = $"127.0.0.1:{Ports.Free(1)[0]}";
        var running = Stopwatch.StartNew();
        await using var node = new TestHost(akka => akka.WithRaft<Padded>(raft =>
        {
            raft.ServerId = "a";
            raft.AddMembers($"a={address}").UseSqlite(_folder.FullName);
        }));
        await node.StartAsync();
        await node.Client.WhenReadyAsync();
        await node.Client.ProposeAsync("a command");

        var contact = $"akka.tcp://app@{address}";
        await node.Client.TakeSnapshotAsync(contact);
        await Eventually.IsTrueAsync(
            "a digest", async () => await node.Client.StatusAsync(contact, withDigest: true) is { Digest: not null });

        // Only a lower bound, so a slow machine cannot fail the test.
        Assert.True(running.Elapsed >= TimeSpan.FromSeconds(8), $"The state was compared after {running.Elapsed}.");
    }

    /// <summary>Its snapshots have 16 MiB.</summary>
    private sealed class Padded : ISnapshotStateMachine, IStateCapture
    {
        public object? Apply(LogIndex index, object command) => null;

        public object? Query(object query) => null;

        public IStateCapture Capture() => this;

        public void WriteTo(Stream target) => target.Write(new byte[16 << 20]);

        public void Restore(Stream source)
        {
        }
    }
}
