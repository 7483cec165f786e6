using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>Clients in actor systems that are configured as the guide says, while their servers restart.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed partial class EmbeddedClientTests
{
    private const string GateKey = "akka.remote.retry-gate-closed-for";

    [Fact]
    public async Task The_first_write_after_a_server_restart_is_acknowledged()
    {
        await using var cluster = TestCluster.Start(nodes: 1);
        await cluster.SetAsync("colour", "blue");
        using var system = ActorSystem.Create("app", ConfigOfTheRecipes().WithKeyValue());
        using var store = KeyValueClient.Create(system, cluster.Contacts);
        await store.SetAsync("colour", "green");
        Assert.Equal(TimeSpan.FromMilliseconds(500), GateOf(system));

        await cluster.KillAsync(0);
        cluster.StartNode(0);
        await cluster.SetAsync("colour", "red");

        Assert.True((await store.SetAsync("colour", "yellow")).Existed);
    }

    [Fact]
    public void The_readmes_node_connects_again_soon()
    {
        var file = Path.Combine(Checkout.Root, "samples", "HoconCounter", "node1.conf");

        using var system = ActorSystem.Create("app", Raft.CreateSetup(Raft.LoadConfig(file, "akka.remote.dot-netty.tcp.port=0")));

        Assert.Equal(TimeSpan.FromMilliseconds(500), GateOf(system));
    }

    [Fact]
    public async Task A_system_with_Akkas_default_gate_gets_a_warning()
    {
        using var system = ActorSystem.Create("app", ConfigOfTheRecipes());
        var warning = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener(warning))), typeof(Warning));

        using var client = RaftClient.Create(system, "akka.tcp://app@127.0.0.1:1");

        Assert.Contains($"{GateKey} is 5s", await warning.Task.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    private static TimeSpan GateOf(ActorSystem system) =>
        ((IRemoteActorRefProvider)((ExtendedActorSystem)system).Provider).RemoteSettings.RetryGateClosedFor;

    /// <summary>The text that docs/guide/locks-and-leases.md gives to Akka's parser.</summary>
    private static Config ConfigOfTheRecipes()
    {
        var page = ReadmeProgram.Read("docs/guide/locks-and-leases.md");
        return ConfigurationFactory.ParseString(Parsed().Match(page).Groups[1].Value);
    }

    [GeneratedRegex("ParseString\\(\"\"\"(.*?)\"\"\"", RegexOptions.Singleline)]
    private static partial Regex Parsed();

    private sealed class Listener : ReceiveActor
    {
        public Listener(TaskCompletionSource<string> warning) => Receive<Warning>(heard =>
        {
            if ($"{heard.Message}" is var text && text.Contains(GateKey, StringComparison.Ordinal))
            {
                warning.TrySetResult(text);
            }
        });
    }
}
