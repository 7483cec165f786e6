using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Core.Log;
using BenchmarkDotNet.Attributes;

namespace AkkaRaft.Benchmarks.Micro;

/// <summary>One write to a journal, from the persistent actor to the journal's confirmation, with its fsync.</summary>
[MemoryDiagnoser]
public class JournalBenchmarks
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-micro-").FullName;
    private ActorSystem _system = null!;
    private IActorRef _writer = null!;
    private long _next = 1;

    /// <summary>The journals.</summary>
    public static IEnumerable<string> Journals => JournalPlugins.Names;

    /// <summary>The journal.</summary>
    [ParamsSource(nameof(Journals))]
    public string Journal { get; set; } = "";

    /// <summary>How many entries the record has.</summary>
    [Params(1, 64)]
    public int Entries { get; set; }

    /// <summary>Opens the journal.</summary>
    [GlobalSetup]
    public void Setup()
    {
        _system = ActorSystem.Create("micro", JournalPlugins.Open(Journal, _folder));
        _writer = _system.ActorOf(Props.Create(() => new Writer()));
    }

    /// <summary>Closes it, and removes its files.</summary>
    [GlobalCleanup]
    public void Cleanup()
    {
        _system.Terminate().Wait();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>One record is written.</summary>
    [Benchmark]
    public async Task WriteAsync()
    {
        var entries = Samples.Entries(_next, Entries);
        _next += Entries;
        await _writer.Ask<EntriesAppended>(new EntriesAppended(entries));
    }

    private sealed class Writer : ReceivePersistentActor
    {
        public Writer()
        {
            Recover<EntriesAppended>(_ => { });
            Command<EntriesAppended>(appended =>
            {
                var sender = Sender;
                PersistAllAsync([appended], written => sender.Tell(written));
            });
        }

        public override string PersistenceId => "micro";
    }
}
