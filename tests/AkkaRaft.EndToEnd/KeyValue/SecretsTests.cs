using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.EndToEnd.Etcd;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using AkkaRaft.Testing;
using Grpc.Core;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>Two nodes with authentication. Their snapshots are older than <c>auth enable</c>, and "guest" has no role.</summary>
[Trait("Lane", "nightly-commands")]
public sealed class SecretsTests(SecretsTests.Fixture fixture) : IClassFixture<SecretsTests.Fixture>
{
    private const string Password = "correct horse";

    private TestCluster Cluster => fixture.Cluster;

    [Fact]
    public async Task Nothing_in_a_journal_or_a_backup_is_enough_to_log_in()
    {
        await using var session = Cluster.StartSession(Stubs.CallTimeout);
        var root = session.KeyValue.WithUser("root", Password);
        var login = await root.LoginAsync();
        await root.SetAsync("written", "with a token");
        using var backup = new MemoryStream();
        await session.Client.BackupAsync(backup, Cluster.Contacts[0]);
        var salt = (await root.Connection.QueryAsync(new GetSalt { Name = "root" }, default)).As<PasswordHash>().Salt;
        var key = Rfc2898DeriveBytes.Pbkdf2(Password, salt.Span, 210_000, HashAlgorithmName.SHA512, 32);

        var journal = Cluster.JournalFile(0);
        var disk = Encoding.Latin1.GetString([.. backup.ToArray(), .. Read(journal), .. Read(journal + "-wal")]);

        Assert.Contains("with a token", disk, StringComparison.Ordinal);
        Assert.DoesNotContain(login.Token.Reveal(), disk, StringComparison.Ordinal);
        Assert.DoesNotContain(Encoding.Latin1.GetString(key), disk, StringComparison.Ordinal);
        var found = Regex.Matches(disk, "[0-9a-f]{32}|#[0-9A-Za-z+/]{24}").Select(match => match.Value).Distinct().ToList();
        foreach (var token in found.Concat(found.Select(each => "server." + each)).Append("#member"))
        {
            var read = await Cluster.Client.QueryAsync<StoreResponse>(new StoreRequest(GetRange.OfPrefix("").ToMessage(), token));
            Assert.Equal(StoreErrors.InvalidToken, read.Body);
            var write = new StoreRequest(new SetKey("stolen", "token").ToMessage(), token);
            var failure = await Record.ExceptionAsync(
                async () => (await Cluster.Client.ProposeAsync<StoreResponse>(write)).Result.OrThrow());
            Assert.True(failure is KeyValueRefusedException or ProposalRejectedException, $"{token}: {failure}");
        }
    }

    [Fact]
    public async Task A_restarted_node_serves_no_local_read_or_backup_before_it_knows_the_permissions()
    {
        await Cluster.KillAllAsync();
        Cluster.StartNode(0);
        try
        {
            await Cluster.Client.StatusAsync(Cluster.Contacts[0]);
            await using var session = Cluster.StartSession(TimeSpan.FromSeconds(2));
            await Eventually.IsTrueAsync(
                "the snapshot to be restored",
                async () => (await Cluster.Client.StatusAsync(Cluster.Contacts[0])).LastApplied > LogIndex.Zero);

            await Assert.ThrowsAsync<QueryFailedException>(
                () => session.KeyValue.GetAsync("private", Consistency.Local, Cluster.Contacts[0]));
            await Assert.ThrowsAsync<QueryFailedException>(
                () => session.Client.QueryAsync<object>(new TakeBackup(1), Consistency.Local, Cluster.Contacts[0]));
            await Assert.ThrowsAsync<InvalidOperationException>(
                async () => await session.Client.ReadLogAsync(Cluster.Contacts[0], new LogIndex(1), new LogIndex(99)).ToListAsync());
        }
        finally
        {
            // A new URL makes each member write to the store, which it must be able to do without a secret on its disk.
            await Cluster.KillAsync(0);
            for (var node = 0; node < 2; node++)
            {
                File.AppendAllText(Cluster.Nodes[node].ConfigFile, $"\nakkaraft.etcd.advertise-url = \"http://moved{node}:1\"\n");
                Cluster.StartNode(node);
            }

            await Task.WhenAll(Cluster.WaitForEtcdAsync(0), Cluster.WaitForEtcdAsync(1));
        }

        await Assert.ThrowsAsync<KeyValueRefusedException>(
            () => Cluster.Session.KeyValue.GetAsync("private", Consistency.Local, Cluster.Contacts[0]));
        using var etcd = new Stubs(Cluster.EtcdUrls[0]);
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Add("token", (await etcd.Auth.AuthenticateAsync(new() { Name = "guest", Password = Password })).Token);
        await Eventually.IsTrueAsync("both members to publish their URLs", async () =>
        {
            using var list = await http.PostAsync(new Uri($"{Cluster.EtcdUrls[0]}/v3/cluster/member/list"), new StringContent("{}"));
            return Regex.Count(await list.Content.ReadAsStringAsync(), "moved") == 2;
        });
    }

    [Theory]
    [InlineData("permission denied", "snapshot", "take")]
    [InlineData("permission denied", "activate", "1")]
    [InlineData("permission denied", "log")]
    [InlineData("permission denied", "log", "--user", "guest:" + Password)]
    [InlineData("permission denied", "skip", "1")]
    [InlineData("permission denied", "skip", "1", "--user", "root:wrong")]
    [InlineData("permission denied", "skip", "1", "--user", "guest:" + Password)]
    [InlineData("has applied entry 1", "skip", "1", "--user", "root:" + Password)]
    public async Task Snapshots_activations_skips_and_the_log_need_root(string words, params string[] arguments)
    {
        var error = new StringWriter();
        string[] contact = ["--timeout", "40", "--contact", new Uri(Cluster.Contacts[1]).Authority];

        await Node.Commands.CommandLine.RunAsync([.. arguments, .. contact], error);

        Assert.Contains(words, error.ToString());
    }

    [Fact]
    public async Task The_log_shows_keys_and_users_but_no_secret()
    {
        await using var session = Cluster.StartSession(Stubs.CallTimeout);
        await session.KeyValue.WithUser("root", Password).SetAsync("colour", "grün\u001b[2J");
        string[] ofServer = ["--user", "root:" + Password, "--timeout", "40", "--contact", new Uri(Cluster.Contacts[0]).Authority];
        await Eventually.IsTrueAsync("the entry to reach the node", async () =>
            (await CommandLineRun.RunAsync(["log", .. ofServer])).Output.Contains("colour"));

        var text = (await CommandLineRun.RunAsync(["log", "--from", "1", .. ofServer])).AssertSucceeded();
        var json = (await CommandLineRun.RunAsync("log", Path.GetDirectoryName(Cluster.JournalFile(0))!, "--from", "1", "--json"))
            .AssertSucceeded();

        Assert.Contains(@"set colour = ""grün\u001B[2J""", text);
        Assert.Contains("add the user guest", text);
        Assert.Contains("log in as root", text);
        Assert.Contains("enable authentication\n", text);
        Assert.Contains("""
            "kind":"command","name":"HashedLogin","content":{"name":"root"},
            """, json);
        Assert.DoesNotMatch("salt|verifier|token|secret", text + json);
    }

    [Fact]
    public async Task Root_can_take_a_snapshot()
    {
        await using var session = Cluster.StartSession(Stubs.CallTimeout);
        await session.KeyValue.WithUser("root", Password).LoginAsync();

        // The other test needs the old snapshot of the first node.
        var status = await session.Client.TakeSnapshotAsync(Cluster.Contacts[1]);

        Assert.True(status.SnapshotIndex > fixture.SnapshotIndex);
    }

    [Fact]
    public async Task A_user_without_a_role_cannot_list_leases()
    {
        using var etcd = new Stubs(Cluster.EtcdUrls[0]);
        var guest = await etcd.Auth.AuthenticateAsync(new() { Name = "guest", Password = Password });

        await Stubs.AssertFailsAsync(
            StatusCode.PermissionDenied, "etcdserver: permission denied",
            etcd.Leases.LeaseLeasesAsync(new(), new Metadata { { "token", guest.Token } }).ResponseAsync);
    }

    private static byte[] Read(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        using var bytes = new MemoryStream();
        file.CopyTo(bytes);
        return bytes.ToArray();
    }

    public sealed class Fixture : IAsyncLifetime
    {
        internal TestCluster Cluster { get; private set; } = null!;

        internal LogIndex SnapshotIndex { get; private set; }

        public async Task InitializeAsync()
        {
            Cluster = await TestCluster.StartWithEtcdAsync(nodes: 2);
            using var etcd = new Stubs(Cluster.EtcdUrls[0]);
            await etcd.PutAsync("private");
            await etcd.ListAsync("private");
            SnapshotIndex = (await Cluster.Client.TakeSnapshotAsync(Cluster.Contacts[0])).SnapshotIndex;
            await etcd.Auth.UserAddAsync(new() { Name = "root", Password = Password });
            await etcd.Auth.UserAddAsync(new() { Name = "guest", Password = Password });
            await etcd.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
            await etcd.Auth.AuthEnableAsync(new());
        }

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }
}
