using Akka.Actor;

namespace AkkaRaft.Node;

/// <summary>Lets tools observe a cluster and inject faults. The server's actor calls it, so it must not block.</summary>
internal interface IServerControl
{
    IScheduler Scheduler { get; }

    void Sent(RaftMessage message);

    bool IsCutOff(ServerId from);

    /// <summary>Returns true to hold a message back. The implementation resends it to the server when the delay is over.</summary>
    bool Delays(PeerMessage message, IActorRef sender, IActorRef server);
}

internal sealed record DescribeServer(int Entries);

/// <summary>A server's state between two inputs. On a leader, UntilElection is the time left to reach a quorum.</summary>
internal sealed record ServerPicture(
    ProtocolStatus Status, ServerId? VotedFor, TimeSpan UntilElection, IReadOnlyList<LogEntry> LastEntries)
{
    public static ServerPicture Of(RaftServer server, TimeSpan now, int entries)
    {
        var status = server.Status();
        var first = Math.Max(status.LastIncludedIndex.Value, status.LastLogIndex.Value - entries) + 1;
        var last = new List<LogEntry>(entries);
        for (var index = new LogIndex(first); server.EntryAt(index) is { } entry; index = index.Next)
        {
            last.Add(entry);
        }

        return new ServerPicture(status, server.VotedFor, server.ElectionDeadline - now, last);
    }
}
