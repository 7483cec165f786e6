using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.Wire;
using BenchmarkDotNet.Attributes;

namespace AkkaRaft.Benchmarks.Micro;

/// <summary>The messages that carry most of the load, to bytes and back.</summary>
[MemoryDiagnoser]
public class SerializerBenchmarks
{
    private readonly ActorSystem _system = ActorSystem.Create("micro", Raft.DefaultConfig);
    private RaftMessageSerializer _serializer = null!;
    private object _append = null!;
    private object _propose = null!;
    private byte[] _appendBytes = [];
    private byte[] _proposeBytes = [];

    /// <summary>How many entries or requests a message has.</summary>
    [Params(1, 64)]
    public int Entries { get; set; }

    /// <summary>Makes the messages.</summary>
    [GlobalSetup]
    public void Setup()
    {
        _serializer = new RaftMessageSerializer((ExtendedActorSystem)_system);
        var (leader, follower) = (Samples.Servers[0], Samples.Servers[1]);
        _append = PeerMessage.Of("micro", new AppendEntries(
            leader, follower, new Term(3), new LogIndex(99), new Term(3), Samples.Entries(100, Entries), new LogIndex(98), 5));
        var payload = new Command(Samples.Command.SerializerId, Samples.Command.Manifest, Samples.CommandData);
        var requests = Enumerable.Range(1, Entries)
            .Select(i => new ProposeRequest(new SessionCommand(new SessionId(7), i, 0, payload)) { Id = i });
        _propose = new ClientMessage([.. requests]);
        (_appendBytes, _proposeBytes) = (_serializer.ToBinary(_append), _serializer.ToBinary(_propose));
    }

    /// <summary>Ends the system that the serializer needs.</summary>
    [GlobalCleanup]
    public void Cleanup() => _system.Terminate().Wait();

    /// <summary>A leader writes a message to a follower.</summary>
    [Benchmark]
    public byte[] AppendEntriesToBytes() => _serializer.ToBinary(_append);

    /// <summary>A follower reads it.</summary>
    [Benchmark]
    public object AppendEntriesFromBytes() => _serializer.FromBinary(_appendBytes, _serializer.Manifest(_append));

    /// <summary>A client writes proposals.</summary>
    [Benchmark]
    public byte[] ProposeRequestsToBytes() => _serializer.ToBinary(_propose);

    /// <summary>The leader reads them.</summary>
    [Benchmark]
    public object ProposeRequestsFromBytes() => _serializer.FromBinary(_proposeBytes, _serializer.Manifest(_propose));
}
