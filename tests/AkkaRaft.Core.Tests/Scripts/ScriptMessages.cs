using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;

namespace AkkaRaft.Core.Tests.Scripts;

/// <summary>How scripts name and display messages.</summary>
internal static class ScriptMessages
{
    /// <summary>The kinds of message, as scripts name them.</summary>
    public static readonly string[] Kinds =
    [
        "pre-vote", "pre-vote-reply", "vote", "vote-reply", "heartbeat", "append", "append-reply", "snapshot", "snapshot-reply",
        "timeout-now", "read-index", "read-index-reply",
    ];

    public static string Of(RaftMessage message) => $"{message.From} to {message.To}: {TextOf(message)}";

    /// <summary>One of <see cref="Kinds"/>.</summary>
    public static string KindOf(RaftMessage message) => message switch
    {
        PreVote => "pre-vote",
        PreVoteReply => "pre-vote-reply",
        RequestVote => "vote",
        RequestVoteReply => "vote-reply",
        AppendEntries { Entries.Count: 0 } => "heartbeat",
        AppendEntries => "append",
        AppendEntriesReply => "append-reply",
        InstallSnapshot => "snapshot",
        InstallSnapshotReply => "snapshot-reply",
        TimeoutNow => "timeout-now",
        ReadIndexRequest => "read-index",
        ReadIndexReply => "read-index-reply",
        _ => throw new ArgumentException(message.ToString()),
    };

    private static string TextOf(RaftMessage message)
    {
        if (message is InstallSnapshot install)
        {
            return $"bytes {install.Offset} to {install.Offset + install.Data.Length} of snapshot "
                + $"{install.Snapshot.LastIncludedIndex}/{install.Snapshot.LastIncludedTerm}, term {install.Term}";
        }

        var text = EffectText.Of(new Send(message));
        return text[(text.IndexOf(':') + 2)..];
    }
}
