using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Benchmarks.Micro;

/// <summary>Entries as a client of the key-value store makes them.</summary>
internal static class Samples
{
    /// <summary>How many bytes a command has.</summary>
    public const int CommandBytes = 280;

    private const int SerializerId = 121;
    private const string Manifest = "s";

    /// <summary>The members of a cluster.</summary>
    public static readonly IReadOnlyList<ServerId> Servers = [new("node1"), new("node2"), new("node3")];

    /// <summary>The bytes of a command.</summary>
    public static readonly byte[] CommandData = new byte[CommandBytes];

    /// <summary>A command.</summary>
    public static readonly Command Command = new(SerializerId, Manifest, CommandData);

    private static readonly SessionId Session = new(7);

    static Samples() => new Random(1).NextBytes(CommandData);

    /// <summary>Commands of a session, from an index on.</summary>
    public static IReadOnlyList<LogEntry> Entries(long from, int count) =>
    [
        .. Enumerable.Range(0, count).Select(i => new LogEntry(
            new LogIndex(from + i), new Term(3), new SessionCommand(Session, from + i, from - 1, Command))),
    ];
}
