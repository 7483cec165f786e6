using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.Server;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Safeguards;

/// <summary>Plain actor systems in this process. Each runs a <see cref="GuestList"/> with <c>Raft.Start</c>, from a HOCON file.</summary>
internal sealed class PlainNodes : ThreeNodes
{
    private readonly TemporaryFolder _folder = new();
    private readonly IReadOnlyList<int> _ports = Ports.Free(3);
    private readonly ConcurrentQueue<string> _log = new();
    private readonly ConcurrentDictionary<int, (ActorSystem System, Task Started)> _running = new();

    protected override IEnumerable<string> Log => _log;

    protected override string[] Target => ["--contact", .. _ports.Select(port => $"app@127.0.0.1:{port}")];

    public override string PathOf(string name) => Path.Combine(_folder.Path, name);

    public ActorSystem SystemOf(int node) => _running[node].System;

    /// <summary>Writes a node's file and the one that it includes, and returns the path of the first.</summary>
    public string WriteFile(int node)
    {
        var plugin = Journal == HostCluster.Files ? "akka.persistence.journal.plugin = akka.persistence.journal.file-journal" : "";
        _folder.File("shared.conf", $$"""
            akka-raft.data-directory = {{HoconText.Quote($"{_folder.Path}/")}}${akka-raft.server-id}
            akka-raft.repair = {{(Repairs ? "on" : "off")}}
            akka { loggers = [], stdout-loglevel = OFF, log-dead-letters = off, coordinated-shutdown.run-by-actor-system-terminate = off }
            akka { actor.provider = remote, remote.dot-netty.tcp.hostname = "127.0.0.1" }
            akka-raft { cluster-id = {{Name}}, client.timeout = 60s, listen-before-forming = 100ms }
            akka-raft.members { {{string.Join(", ", All.Select(member => $"{IdOf(member)} = \"127.0.0.1:{_ports[member]}\""))}} }
            {{plugin}}
            {{Hocon}}
            """);
        return _folder.File($"{IdOf(node)}.conf", $"""
            include "shared.conf"
            akka-raft.server-id = {IdOf(node)}
            akka.remote.dot-netty.tcp.port = {_ports[node]}
            """);
    }

    public override void Launch(int node)
    {
        var system = ActorSystem.Create("app", Raft.CreateSetup(Raft.LoadConfig(WriteFile(node))));
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Recorder(_log))), typeof(LogEvent));
        _running[node] = (system, Task.Run(() => Raft.WhenStarted(Raft.Start(system, () => new GuestList()))));
    }

    public override async Task<string> RefusalAsync(int node)
    {
        Launch(node);
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => _running[node].Started.WaitAsync(Eventually.Timeout));
        await KillAsync(node);
        return refusal.Message;
    }

    public override Task KillAsync(params int[] nodes) => Task.WhenAll(nodes.Select(node => SystemOf(node).Terminate()));

    public override async Task AddAsync(int node, string name)
    {
        using var client = ClientOf(node);
        await client.ProposeAsync(new Invite(name));
    }

    public override async Task<string[]> ReadAsync(int node)
    {
        using var client = ClientOf(node);
        return await client.QueryAsync(new ListGuests());
    }

    public override async Task<(bool Passes, string Words)> ProbeAsync(int node, string kind)
    {
        Assert.Null(_running[node].Started.Exception);
        var health = ConfiguredServers.Find(SystemOf(node), name: null)!.Health;
        var checks = await (kind == "live" ? health.LiveAsync() : health.ReadyAsync());
        return (checks.All(check => check.Failure is null), string.Join("; ", checks.Select(check => check.Failure ?? check.Warning)));
    }

    public override async ValueTask DisposeAsync()
    {
        await KillAsync([.. _running.Keys]);
        _folder.Dispose();
    }

    public RaftClient ClientOf(int node) =>
        RaftClient.Create(SystemOf(node), $"{((ExtendedActorSystem)SystemOf(node)).Provider.DefaultAddress}");

    private sealed class Recorder(ConcurrentQueue<string> log) : UntypedActor
    {
        protected override void OnReceive(object message) => log.Enqueue($"{message}");
    }
}
