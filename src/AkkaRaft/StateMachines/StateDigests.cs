using AkkaRaft.Wire.Json;

namespace AkkaRaft.StateMachines;

/// <summary>The digest of a state machine's state, as the log and the status have it.</summary>
internal static class StateDigests
{
    /// <summary>
    /// Raise this with any change that gives one state another digest: here, in <see cref="ValueDigest"/> or <see cref="BytesDigest"/>, or in
    /// one of AkkaRaft's own state machines. Servers then ignore each other's digests during the upgrade, instead of halting.
    /// </summary>
    public const int Version = 1;

    /// <summary>The time between comparisons. A replay after a crash cannot check the commands since the last one.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private const int MaxLength = 64;

    public static string? Of(IStateMachine machine) => machine switch
    {
        IStateDigest own => own.Digest,
        ISnapshotStateMachine snapshots => Consume(snapshots.Capture()),
        _ => null,
    };

    /// <summary>Returns the digest of a capture, and disposes of it.</summary>
    public static string Consume(IStateCapture capture)
    {
        using (capture)
        {
            return capture is IStateDigest own ? own.Digest : $"{BytesDigest.Of(capture.WriteTo):x32}";
        }
    }

    /// <summary>Returns what a <c>DigestEntry</c> has, or null if the state has no digest.</summary>
    public static string? ForLog(string? ofState, string ofContext) => ofState is null ? null : Shorten(Join(ofState, ofContext));

    /// <summary>Adds the digest of the timers, events and tables, if there are any.</summary>
    public static string Join(string ofState, string ofContext) => ofContext.Length == 0 ? ofState : $"{ofState}+{ofContext}";

    /// <summary>
    /// Replaces a digest that is empty, long or not printable with its hash. The user's digest can be any string. A short, plain one is
    /// kept, so that the user recognizes it in the status.
    /// </summary>
    public static string Shorten(string digest) =>
        digest.Length is > 0 and <= MaxLength && !digest.AsSpan().ContainsAnyExceptInRange(' ', '~') ? digest : $"{ValueDigest.Of(digest):x32}";
}
