using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>A server takes its scheduled backups of the store even when clients need the role root for that.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class ScheduledBackupTests
{
    private const string Password = "root-password";

    [Fact]
    public async Task A_host_backs_up_a_store_with_authentication()
    {
        using var backups = new TemporaryFolder();
        await using var cluster = new HostCluster(HostCluster.Store, HostCluster.Files, size: 1) { Hocon = _ => Schedule(backups) };
        await cluster.StartAllAsync();
        using var store = cluster.StoreOf(0);

        await AssertBackedUpAsync(store, backups);
    }

    [Fact]
    public async Task A_node_backs_up_a_store_with_authentication()
    {
        using var backups = new TemporaryFolder();
        await using var cluster = TestCluster.Start(nodes: 1, Schedule(backups));
        await cluster.SetAsync("started", "yes");

        await AssertBackedUpAsync(cluster.Session.KeyValue, backups);
    }

    private static string Schedule(TemporaryFolder backups) =>
        $"akka-raft {{ backup-directory = \"{backups.Path}\", backup-interval = 200ms, backups-to-keep = 1000 }}";

    private static async Task AssertBackedUpAsync(KeyValueClient store, TemporaryFolder backups)
    {
        var root = store.WithUser("root", Password);
        await root.ProposeAsync(new AddUser { Name = "root", Password = await Passwords.HashAsync(Password, default) }, default);
        await root.ProposeAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" }, default);
        await root.ProposeAsync(new EnableAuth { Secret = "a secret" }, default);
        await root.SetAsync("colour", "blue");

        // The first new file may have been begun before the write.
        var wanted = Directory.GetFiles(backups.Path, "*.backup").Length + 2;
        await Eventually.IsTrueAsync("two backups", () => Task.FromResult(Directory.GetFiles(backups.Path, "*.backup").Length >= wanted));

        var latest = Directory.GetFiles(backups.Path, "*.backup").Max(StringComparer.Ordinal);
        await using var restored = new HostCluster(HostCluster.Store, HostCluster.Files, size: 1);
        await restored.StartAllAsync(raft => raft.RestoreFrom = latest);
        using var again = restored.StoreOf(0);
        Assert.Equal("blue", (await again.WithUser("root", Password).GetAsync("colour"))?.Value);
        await Assert.ThrowsAsync<KeyValueRefusedException>(() => again.GetAsync("colour"));
    }
}
