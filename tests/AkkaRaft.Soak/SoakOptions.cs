using System.Globalization;

namespace AkkaRaft.Soak;

/// <summary>What the nodes run.</summary>
public enum SubjectKind
{
    /// <summary>The program's key-value store, through the etcd API.</summary>
    Store,

    /// <summary>A typed state machine with its rows on disk.</summary>
    Group,

    /// <summary>A region of entities, through a proxy.</summary>
    Region,

    /// <summary>Persistent actors on AkkaRaft.Persistence.</summary>
    Persistence,
}

/// <summary>What a run does. The seed fixes the setup and the order of the faults, but not their timing.</summary>
internal sealed record SoakOptions(SubjectKind Subject, int Seed)
{
    public const int DefaultNodes = 3;
    public const int DefaultGroups = 16;

    /// <summary>How long new faults are injected. The verdict takes about a minute more.</summary>
    public TimeSpan Time { get; init; }

    /// <summary>How many nodes form the cluster.</summary>
    public int Nodes { get; init; } = DefaultNodes;

    /// <summary>How many groups a region has.</summary>
    public int Groups { get; init; } = DefaultGroups;

    /// <summary>The only faults to use, in this order and each at least once. If it is empty, all are drawn at random.</summary>
    public IReadOnlyList<string> Faults { get; init; } = [];

    public string SubjectName => $"{Subject}".ToLowerInvariant();

    public bool UsesFileJournal => HasBit(0);

    public bool HasMutableState => HasBit(1);

    public bool UsesEventLoop => HasBit(2);

    /// <summary>The paper's timeouts cause elections without any fault. Our hosts are too slow to start for that.</summary>
    public bool HasShortTimeouts => HasBit(3) && Subject == SubjectKind.Store;

    /// <summary>The arguments that repeat the run.</summary>
    public string Arguments => string.Create(CultureInfo.InvariantCulture, $"--subject {SubjectName} --minutes {Time.TotalMinutes:0.##}")
        + $" --seed {Seed}"
        + (Nodes == DefaultNodes ? "" : $" --nodes {Nodes}")
        + (Groups == DefaultGroups ? "" : $" --groups {Groups}")
        + (Faults.Count == 0 ? "" : $" --faults {string.Join(' ', Faults)}");

    public static int FreshSeed() => Random.Shared.Next(1, 1_000_000);

    /// <summary>Says what the seed has chosen.</summary>
    public string DescribeSetup()
    {
        List<string> parts = [$"{Nodes} nodes", "TLS", UsesFileJournal ? "the file journal" : "SQLite"];
        parts.Add(UsesEventLoop ? "the event loop" : "asynchronous sockets");
        if (Subject is SubjectKind.Group or SubjectKind.Region)
        {
            parts.Add(HasMutableState ? "a mutable state" : "an immutable state");
        }

        if (HasShortTimeouts)
        {
            parts.Add("short election timeouts");
        }

        return string.Join(", ", parts);
    }

    private bool HasBit(int bit) => (Seed >> bit) % 2 == 1;
}
