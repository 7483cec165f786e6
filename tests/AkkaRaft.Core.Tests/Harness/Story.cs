using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Tests.Harness;

/// <summary>Shorthand for the tests: servers s1, s2, ..., terms, indexes and entries.</summary>
internal static class Story
{
    public static readonly ServerId S1 = new("s1");
    public static readonly ServerId S2 = new("s2");
    public static readonly ServerId S3 = new("s3");
    public static readonly ServerId S4 = new("s4");
    public static readonly ServerId S5 = new("s5");

    public static readonly IReadOnlyList<LogEntry> Nothing = [];

    /// <summary>
    /// Every election timeout is 200 ms, so that a single server's effects do not depend on the seed. Commit notices are sent immediately.
    /// </summary>
    public static readonly ProtocolOptions Settings = new()
    {
        CommitNoticeDelay = TimeSpan.Zero,
        ElectionTimeoutMin = TimeSpan.FromMilliseconds(200),
        ElectionTimeoutMax = TimeSpan.FromMilliseconds(200),
    };

    /// <summary>For tests of the other effects of an applied entry: followers learn of it only from the next heartbeat.</summary>
    public static readonly ProtocolOptions WithoutNotices = Settings with { CommitNoticeDelay = Settings.HeartbeatInterval };

    public static ServerId S(int number) => new($"s{number}");

    public static ClusterConfiguration Members(int count) => ClusterConfiguration.Of(Enumerable.Range(1, count).Select(S));

    public static Term T(long term) => new(term);

    public static LogIndex I(long index) => new(index);

    public static RequestId R(long request) => new(request);

    public static Command Put(string text) => new(1, "put", System.Text.Encoding.UTF8.GetBytes(text));

    public static EntryFailure Failure(long index) => new(I(index), new InvalidOperationException(), "it threw", "it threw");

    /// <summary>A log with one entry for each given term, starting at index 1.</summary>
    public static IReadOnlyList<LogEntry> LogOfTerms(params long[] terms) => LogFrom(1, terms);

    /// <summary>
    /// One entry for each given term, starting at the given index. Entries with the same index and term are always equal.
    /// </summary>
    public static IReadOnlyList<LogEntry> LogFrom(long first, params long[] terms) =>
        [.. terms.Select((term, i) => new LogEntry(I(first + i), T(term), Put($"{first + i}/{term}")))];

    /// <summary>A snapshot that covers the log up to the given entry.</summary>
    public static SnapshotMetadata Snapshot(long index, long term, ClusterConfiguration configuration, long size = 100) =>
        new(I(index), T(term), configuration, size, $"sum of {index}/{term}");

    /// <summary>The state that a journal recovers.</summary>
    public static PersistentState Disk(ClusterConfiguration members, long term = 0, ServerId? vote = null, params long[] log)
    {
        var state = new PersistentState();
        state.Replay(new Bootstrapped(members));
        if (term > 0)
        {
            state.Replay(new TermAndVote(T(term), vote));
        }

        if (log.Length > 0)
        {
            state.Replay(new EntriesAppended(LogOfTerms(log)));
        }

        return state;
    }

    public static IEnumerable<TMessage> Sent<TMessage>(this IEnumerable<RaftEffect> effects) where TMessage : RaftMessage =>
        effects.OfType<Send>().Select(send => send.Message).OfType<TMessage>();

    public static IEnumerable<TEvent> Written<TEvent>(this IEnumerable<RaftEffect> effects) where TEvent : RaftEvent =>
        effects.OfType<Persist>().SelectMany(persist => persist.Events).OfType<TEvent>();

    public static IEnumerable<LogIndex> Applied(this IEnumerable<RaftEffect> effects) =>
        effects.OfType<Apply>().SelectMany(apply => apply.Entries).Select(entry => entry.Index);

    /// <summary>Asserts the exact effects, in order, as <see cref="EffectText"/> formats them.</summary>
    public static void ShouldBe(this IReadOnlyList<RaftEffect> effects, params string[] lines) =>
        Assert.Equal(string.Join("\n", lines), string.Join("\n", effects.Select(EffectText.Of)));
}
