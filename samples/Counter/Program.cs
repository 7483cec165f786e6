// One of three nodes that count together. Start 1, 2 and 3 in three terminals: each adds one every second. End any of them, and start it again.
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft;
using AkkaRaft.Core;
using AkkaRaft.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

if (args is not ["1" or "2" or "3"])
{
    Console.Error.WriteLine("Give the node's number: 1, 2 or 3.");
    return 2;
}

var host = Host.CreateApplicationBuilder();
host.Logging.AddFilter("Akka.Actor", LogLevel.None);
host.Services.AddAkka("counter", akka => akka.WithRaftLogging()
    .WithRemoting("127.0.0.1", PortOf(args[0]))
    .WithRaftClient(client => client.Timeout = TimeSpan.FromMinutes(5))
    .WithRaft<Counter>(raft =>
    {
        (raft.ClusterId, raft.ServerId) = ("counter", $"node{args[0]}");
        (raft.Journal, raft.SnapshotDirectory) = (RaftJournal.Sqlite($"data/node{args[0]}/raft.db"), $"data/node{args[0]}/snapshots");
        Array.ForEach(["1", "2", "3"], node => raft.Members.Add($"node{node}", $"akka.tcp://counter@127.0.0.1:{PortOf(node)}"));
    }));
host.Services.AddRaftClient().AddHostedService<Adder>();
await host.Build().RunAsync();
return 0;
static int PortOf(string node) => 6110 + int.Parse(node);

internal sealed class Adder(RaftClient raft, ILogger<Adder> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            log.LogInformation("The counter is {Value}.", (await raft.ProposeAsync<long>(1L, stop)).Result);
            await Task.Delay(TimeSpan.FromSeconds(1), stop);
        }
    }
}

internal sealed class Counter : ISnapshotStateMachine
{
    private long _value;

    public object? Apply(LogIndex index, object command) => _value += (long)command;
    public Acceptance Accepts(object command) => command is long ? Acceptance.Yes : Acceptance.No("a long is expected");
    public object? Query(object query) => _value;
    public IStateCapture Capture() => new Captured(_value);
    public void Restore(Stream source) => _value = new BinaryReader(source).ReadInt64();

    private sealed record Captured(long Value) : IStateCapture
    {
        public void WriteTo(Stream target) => target.Write(BitConverter.GetBytes(Value));
        public void Dispose() { }
    }
}
