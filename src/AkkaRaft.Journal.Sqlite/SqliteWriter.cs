using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using AkkaRaft.Storage;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>
/// Writes and replays a server's records directly in the table of the Akka.Persistence.Sql plugin, using a single thread and connection.
/// Each batch is one transaction. The plugin itself is not started, which saves a second of JIT time at each start.
/// </summary>
internal sealed class SqliteWriter(Config config) : WriteJournalBase
{
    private readonly string _plugin = config.GetString("plugin");
    private JournalTable? _table;

    /// <summary>Set when a write fails. To avoid a gap in the journal, all further writes fail until the next replay.</summary>
    private Exception? _failure;

    private JournalTable Table =>
        _table ??= new JournalTable(Context.System.Settings.Config.GetString($"{_plugin}.connection-string"));

    public static Config DefaultsFor(string plugin) => $$"""
        {{plugin}} {
          direct-writes = on
          direct {
            class = "{{typeof(SqliteWriter).FullName}}, AkkaRaft.Journal.Sqlite"
            plugin = "{{plugin}}"
            plugin-dispatcher = "{{plugin}}.direct.dispatcher"
            dispatcher.type = "AkkaRaft.Dispatch.DedicatedThreadDispatcher, AkkaRaft"
          }
        }
        """;

    protected override bool Receive(object message)
    {
        switch (message)
        {
            case WriteMessages write:
                OnWrite(write);
                break;
            case DeleteMessagesTo delete:
                OnDelete(delete);
                break;
            case ReplayMessages replay:
                OnReplay(replay);
                break;
            case CloseFiles:
                CloseTable();
                Sender.Tell(Done.Instance);
                break;
            default:
                ForwardToPlugin(message);
                break;
        }

        return true;
    }

    protected override void PostStop() => _table?.Dispose();

    private void OnWrite(WriteMessages write)
    {
        List<AtomicWrite> batch = [.. write.Messages.OfType<AtomicWrite>()];
        if (_failure is null)
        {
            _failure = Try(() => Table.Append(batch, Context.System.Serialization));
        }

        WriteReplies.Send(write, batch, _failure, rejections: null);
    }

    private void OnReplay(ReplayMessages replay)
    {
        // Akka's filter fails the replay if two writers have used the journal in turn. It stops itself at the end.
        var settings = config.GetConfig("replay-filter");
        var filter = Context.ActorOf(ReplayFilter.Props(
            replay.PersistentActor, ReplayFilterMode.Fail, settings.GetInt("window-size"), settings.GetInt("max-old-writers"), false));
        long highest = 0;
        _failure = Try(() => highest = Table.Replay(replay, Context.System.Serialization, Send));
        filter.Tell(_failure is null ? new RecoverySuccess(highest) : new ReplayMessagesFailure(_failure));

        void Send(IPersistentRepresentation record) => filter.Tell(new ReplayedMessage(record), ActorRefs.NoSender);
    }

    private void OnDelete(DeleteMessagesTo delete)
    {
        var failure = Try(() => Table.Delete(delete.PersistenceId, delete.ToSequenceNr));
        delete.PersistentActor.Tell(failure is null
            ? new DeleteMessagesSuccess(delete.ToSequenceNr)
            : new DeleteMessagesFailure(failure, delete.ToSequenceNr));
    }

    private void ForwardToPlugin(object message) => Persistence.Instance.Apply(Context.System).JournalFor(_plugin).Forward(message);

    /// <summary>Runs statements and returns their exception, if any. On failure it closes the connection, which rolls back.</summary>
    private Exception? Try(Action change)
    {
        try
        {
            change();
            return null;
        }
        catch (Exception cause)
        {
            CloseTable();
            return cause;
        }
    }

    private void CloseTable()
    {
        _table?.Dispose();
        _table = null;
    }
}
