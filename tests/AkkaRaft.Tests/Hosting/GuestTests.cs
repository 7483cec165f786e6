using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Configuration.Hocon;
using Akka.Hosting;
using Akka.Remote;
using Akka.Remote.Hosting;
using AkkaRaft.Coordination;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Tests.Hosting;

/// <summary>AkkaRaft changes only the listed settings of the actor system, says so, and leaves the application's values alone.</summary>
[Trait("Lane", "ci")]
public sealed partial class GuestTests : IDisposable
{
    private const string FrameKey = "akka.remote.dot-netty.tcp.maximum-frame-size";
    private const string Changes = "AkkaRaft changes these settings";

    private const string OwnSettings =
        """
        akka.remote { retry-gate-closed-for = 700 ms, dot-netty.tcp.maximum-frame-size = 300000b }
        akka.coordinated-shutdown.default-phase-timeout = 45 s
        akka-raft.priority = 7
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Free(1)[0];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_guide_and_the_log_list_exactly_the_settings_that_change()
    {
        using var authority = new TestAuthority("the CA");
        using var tls = new TestTls(authority);
        await using var bare = new TestHost(akka => akka.WithRemoting("127.0.0.1", 0));
        await using var node = new TestHost(akka => WithStore(akka).WithRaftClient(_ => { })
            .WithRaftTls(tls.FileOf("ca.pem"), tls.FileOf("node1.pem"), tls.FileOf("node1.key")));
        await bare.StartAsync();
        await node.StartAsync();
        await node.PrintsAsync(Changes);

        // The bare host has chosen its own address. A phase is the only existing section whose new keys Akka reads.
        Akka.Persistence.Persistence.Instance.Apply(SystemOf(bare));
        var before = ValuesOf(SystemOf(bare).Settings.Config.GetValue("akka"), "akka").ToDictionary();
        var changed = ValuesOf(SystemOf(node).Settings.Config.GetValue("akka"), "akka")
            .Where(now => before.TryGetValue(now.Key, out var old) ? old != now.Value : now.Key.StartsWith("akka.coordinated-shutdown"))
            .Select(now => now.Key)
            .Union(["akka.remote.dot-netty.tcp.hostname"])
            .Order(StringComparer.Ordinal)
            .ToList();

        var guide = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "docs/guide/hosts.md"));
        var logged = Assert.Single(node.Printed, line => line.Contains(Changes));
        Assert.Equal(changed, Row().Matches(guide).Select(row => row.Groups[1].Value).Order(StringComparer.Ordinal));
        Assert.Equal(changed, LoggedKey().Matches(logged).Select(key => key.Groups[1].Value).Order(StringComparer.Ordinal));
        Assert.Contains($"{FrameKey} = 2097152b (instead of 128000b)", logged);
    }

    [Theory]
    [InlineData(HoconAddMode.Append, true)]
    [InlineData(HoconAddMode.Append, false)]
    [InlineData(HoconAddMode.Prepend, true)]
    [InlineData(HoconAddMode.Prepend, false)]
    public async Task The_HOCON_of_the_application_wins_in_any_order(HoconAddMode mode, bool isFirst)
    {
        await using var node = NodeWith(akka => akka.AddHocon(OwnSettings, mode), isFirst);
        await node.StartAsync();
        await node.PrintsAsync(Changes);

        var system = SystemOf(node);
        var remoting = (IRemoteActorRefProvider)((ExtendedActorSystem)system).Provider;
        Assert.Equal(TimeSpan.FromMilliseconds(700), remoting.RemoteSettings.RetryGateClosedFor);
        Assert.Equal(300_000, system.Settings.Config.GetByteSize(FrameKey));
        Assert.Equal(7, system.Settings.Config.GetInt("akka-raft.priority"));
        Assert.Equal(45, CoordinatedShutdown.Get(system).Timeout(CoordinatedShutdown.PhaseBeforeActorSystemTerminate).TotalSeconds);
        Assert.DoesNotMatch("retry-gate|frame-size|phases", Assert.Single(node.Printed, line => line.Contains(Changes)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task WithRemoting_wins_in_any_order(bool isFirst)
    {
        var options = new RemoteOptions { HostName = "127.0.0.1", Port = Ports.Free(1)[0], PublicPort = _port, MaxFrameSize = 300_000 };
        await using var node = NodeWith(akka => akka.WithRemoting(options), isFirst);
        await node.StartAsync();
        await node.PrintsAsync(Changes);

        Assert.Equal(300_000, SystemOf(node).Settings.Config.GetByteSize(FrameKey));
        Assert.Equal(options.Port, SystemOf(node).Settings.Config.GetInt("akka.remote.dot-netty.tcp.port"));
        Assert.DoesNotMatch("provider|hostname|tcp.port|frame-size", Assert.Single(node.Printed, line => line.Contains(Changes)));
    }

    [Fact]
    public async Task A_result_that_exceeds_the_frame_names_the_setting()
    {
        await using var node = new TestHost(akka => akka.WithRaft<Filler>(raft =>
        {
            raft.ServerId = "a";
            raft.AddMembers("a=akka://app").UseFileJournal(_folder.Path);
        }));
        await node.StartAsync();
        await node.Client.WhenReadyAsync().WaitAsync(TimeSpan.FromSeconds(90));

        var ofCommand = await Assert.ThrowsAsync<ResultUnavailableException>(() => node.Client.ProposeAsync<string>(200_000));
        var ofQuery = await Assert.ThrowsAsync<QueryFailedException>(() => node.Client.QueryAsync<string>(200_000));

        Assert.Contains($"raise {FrameKey} on all servers and clients", ofCommand.Message);
        Assert.Contains($"raise {FrameKey} on all servers and clients", ofQuery.Message);
    }

    private static ActorSystem SystemOf(TestHost node) => node.Services.GetRequiredService<ActorSystem>();

    private static IEnumerable<(string Key, string Value)> ValuesOf(HoconValue value, string key) =>
        value.GetObject()?.Items.SelectMany(child => ValuesOf(child.Value, $"{key}.{child.Key}")) ?? [(key, value.ToString())];

    private TestHost NodeWith(Func<AkkaConfigurationBuilder, AkkaConfigurationBuilder> own, bool isFirst) =>
        new(akka => _ = isFirst ? WithStore(own(akka)) : own(WithStore(akka)));

    private AkkaConfigurationBuilder WithStore(AkkaConfigurationBuilder akka) => akka.WithRaftLease().WithRaft<KeyValueStore>(raft =>
    {
        raft.ServerId = "a";
        raft.AddMembers($"a=127.0.0.1:{_port}").UseSqlite(_folder.Path);
    });

    [GeneratedRegex(@"^\| `(akka\.[a-z.-]+)` \|", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex(@"(akka\.[a-z.-]+) = ")]
    private static partial Regex LoggedKey();

    /// <summary>Answers with a text of the requested length.</summary>
    private sealed class Filler() : StateMachine<int, int, int>(0)
    {
        public override (int, object?) Apply(int state, int length) => (state, Query(state, length));

        public override object? Query(int state, int length) => new string('x', length);
    }
}
