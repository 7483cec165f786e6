using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.TestKit;
using AkkaRaft.Journal.Files;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Journal;

/// <summary>Speaks the journal protocol to the plugin, in place of a persistent actor.</summary>
public abstract class JournalProbe : Akka.TestKit.Xunit2.TestKit
{
    private const int Instance = 1;
    private readonly string _folder;

    protected JournalProbe(string segmentSize = "64KiB")
        : this(Directory.CreateTempSubdirectory("akkaraft-journal-").FullName, segmentSize)
    {
    }

    private JournalProbe(string folder, string segmentSize)
        : base(ConfigurationFactory.ParseString(
            $$"""
            akka.loglevel = WARNING
            akka.persistence.journal {
              plugin = "akka.persistence.journal.file-journal"
              file-journal { directory = {{HoconText.Quote(folder)}}, segment-size = {{segmentSize}} }
            }
            """).WithFallback(FileJournal.DefaultConfig))
    {
        _folder = folder;
        Writer = CreateTestProbe();
        Journal = Persistence.Instance.Apply(Sys).JournalFor(FileJournalSettings.Plugin);
    }

    protected IActorRef Journal { get; private set; }

    /// <summary>Stands in for the persistent actor.</summary>
    protected TestProbe Writer { get; }

    protected string LogFolder(string persistenceId) => AkkaRaft.Journal.Files.LogFolder.Of(_folder, persistenceId);

    protected IReadOnlyList<string> Segments(string persistenceId) => AkkaRaft.Journal.Files.LogFolder.Segments(LogFolder(persistenceId));

    /// <summary>Sends one batch, in which each group of events is atomic.</summary>
    protected void Send(string persistenceId, long first, params object[][] groups)
    {
        var next = first;
        var writes = new List<IPersistentEnvelope>();
        foreach (var group in groups)
        {
            writes.Add(new AtomicWrite([.. group.Select(payload => new Persistent(
                payload, next++, persistenceId, sender: Writer, writerGuid: "4b0f2ec4-4e53-4b3c-9c77-0d6a8a4f4a01"))]));
        }

        Journal.Tell(new WriteMessages(writes, Writer, Instance), Writer);
    }

    /// <summary>Writes events, each atomic on its own, and waits until they are written.</summary>
    protected void Write(string persistenceId, long first, params object[] events)
    {
        Send(persistenceId, first, [.. events.Select(payload => new[] { payload })]);
        Writer.ExpectMsg<WriteMessagesSuccessful>();
        foreach (var payload in events)
        {
            Assert.Equal(payload, Writer.ExpectMsg<WriteMessageSuccess>().Persistent.Payload);
        }
    }

    /// <summary>Writes texts with numbers from <paramref name="first"/> to <paramref name="last"/>, one batch each.</summary>
    protected void WriteTexts(string persistenceId, long first, long last, int length = 10)
    {
        for (var number = first; number <= last; number++)
        {
            Write(persistenceId, number, Text(number, length));
        }
    }

    protected static string Text(long number, int length = 10) => $"{number}-".PadRight(length, 'x');

    /// <summary>Replays, and returns the events with their sequence numbers, and the highest sequence number.</summary>
    protected (IReadOnlyList<(long Number, object Payload)> Replayed, long Highest) Replay(
        string persistenceId, long from = 1, long to = long.MaxValue, long max = long.MaxValue)
    {
        Journal.Tell(new ReplayMessages(from, to, max, persistenceId, Writer), Writer);
        var replayed = new List<(long, object)>();
        while (true)
        {
            switch (Writer.ReceiveOne(TimeSpan.FromSeconds(20)))
            {
                case ReplayedMessage { Persistent: var message }:
                    Assert.Equal(persistenceId, message.PersistenceId);
                    replayed.Add((message.SequenceNr, message.Payload));
                    break;
                case RecoverySuccess success:
                    return (replayed, success.HighestSequenceNr);
                case ReplayMessagesFailure failure:
                    throw failure.Cause;
                case var other:
                    throw new InvalidOperationException($"The journal answered {other ?? "nothing"}.");
            }
        }
    }

    protected void Delete(string persistenceId, long upTo)
    {
        Journal.Tell(new DeleteMessagesTo(persistenceId, upTo, Writer), Writer);
        Assert.Equal(upTo, Writer.ExpectMsg<DeleteMessagesSuccess>().ToSequenceNr);
    }

    /// <summary>Replaces the journal actor with a new one on the same folder, as a process restart would.</summary>
    /// <param name="change">Changes the files while the journal is closed.</param>
    protected void Reopen(Action? change = null)
    {
        Watch(Journal);
        Sys.Stop(Journal);
        ExpectTerminated(Journal);
        change?.Invoke();
        Journal = Sys.ActorOf(Props.Create(() => new FileJournal(Sys.Settings.Config.GetConfig(FileJournalSettings.Plugin))));
    }

    protected override void AfterAll()
    {
        base.AfterAll();

        // The TestKit would do this only afterwards, and the journal may still be creating a spare segment.
        Shutdown();
        Directory.Delete(_folder, recursive: true);
    }
}
