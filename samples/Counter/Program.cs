// One of three nodes that count together. Start 1, 2 and 3 in three terminals: each adds one every second. End any of them, and start it again.
using Akka.Hosting;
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
host.Services.AddAkka("counter", akka => akka.WithRaftLogging().WithRaft<Counter>(raft =>
{
    raft.ServerId = $"node{args[0]}";
    raft.AddMembers(Enumerable.Range(1, 3).Select(node => $"node{node}=127.0.0.1:{6110 + node}"));
    raft.UseSqlite($"data/{raft.ServerId}");
}));
host.Services.AddRaftClient().AddHostedService<Adder>();
await host.Build().RunAsync();
return Environment.ExitCode;

internal sealed class Adder(RaftClient raft, ILogger<Adder> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stop)
    {
        await raft.WhenReadyAsync(stop);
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
