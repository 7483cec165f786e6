namespace AkkaRaft.Settings;

/// <summary>The valid values of every key in <c>reference.conf</c>. The documentation prints this table.</summary>
internal static class SettingsTable
{
    private const long KiB = 1024;
    private const long TiB = KiB * KiB * KiB * KiB;

    /// <summary>Anything shorter is probably a mistake in the unit.</summary>
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    /// <summary>Longer than any useful wait, and safe from overflow.</summary>
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private static readonly TextSetting Dispatcher = new("", "the path of a dispatcher's section");

    public static readonly IReadOnlyDictionary<string, string> Renamed = new Dictionary<string, string>
    {
        ["akka-raft.clock-interval"] = "akka-raft.time-entry-interval",
    };

    /// <summary>The settings, in the order of <c>reference.conf</c>.</summary>
    public static readonly IReadOnlyList<Setting> All =
    [
        new TextSetting("cluster-id", SettingsChecks.NameText),
        new TextSetting("server-id", SettingsChecks.NameText) { Beyond = "one of `members`" },
        new TextSetting("members", "{ id = address, ... } or [ { id = ..., address = ... }, ... ] or [ id, ... ]")
        {
            Beyond = "ids alone with `discovery = cluster`, and only then; each id and each address once;"
                + " one spelling of each host; `akka.ssl.tcp` with TLS and `akka.tcp` without",
        },
        new SwitchSetting("join"),
        new ChoiceSetting("discovery", "static", "cluster") { Beyond = "`cluster` needs `akka.actor.provider = cluster`" },
        new TextSetting("discovery-role", "the name of a role") { Beyond = "one of `akka.cluster.roles`, with `discovery = cluster`" },
        new SwitchSetting("auto-join") { Beyond = "`on` needs `discovery = cluster`" },
        Time("reconnect-after") with { Beyond = "not below `election-timeout-max`" },
        new SwitchSetting("lift-quarantine"),
        new SwitchSetting("activate-rules"),
        new SwitchSetting("reinstall-diverged-state"),
        Time("member-probe-timeout"),
        Time("election-timeout-min") with { Beyond = "at least two of `heartbeat-interval`" },
        Time("election-timeout-max") with { Beyond = "not below `election-timeout-min`" },
        Time("heartbeat-interval"),
        new TimeSetting("commit-notice-delay", TimeSpan.Zero, Day),
        new SwitchSetting("pre-vote"),
        new SwitchSetting("check-quorum"),
        new SwitchSetting("forward-to-leader"),
        new NumberSetting("max-batch-entries", 1),
        Framed("max-batch-size"),
        new NumberSetting("max-in-flight", 1),
        Framed("max-command-size") with { HasAuto = true },
        new NumberSetting("max-uncommitted-entries", 1),
        ForAnEntry("max-uncommitted-size"),
        new NumberSetting("max-unapplied-entries", 1),
        ForAnEntry("max-unapplied-size"),
        new NumberSetting("max-pending-reads", 1),
        Time("max-write-stall") with { Beyond = "not below `election-timeout-max`" },
        new ChoiceSetting("lease-reads", "on", "off", "log") { Beyond = "`on` needs `check-quorum = on`" },
        Time("lease-duration"),
        new FractionSetting("max-clock-drift", 0.5),
        new NumberSetting("priority", int.MinValue),
        Time("time-entry-interval"),
        Time("query-wait-max"),
        new NumberSetting("max-waiting-queries", 1),
        Time("request-timeout"),
        new NumberSetting("max-pending-requests", 1),
        new TextSetting("journal-plugin-id", "the path of a journal's section, or an empty text")
        {
            Beyond = "a journal on disk, with `replay-filter.mode = fail`",
        },
        new TextSetting("snapshot-directory", "the path of a folder, or an empty text"),
        new NumberSetting("snapshot-entries", 0),
        new SizeSetting("snapshot-size", 0, TiB),
        new FractionSetting("snapshot-growth", 10),
        new NumberSetting("snapshot-catch-up-entries", 0),
        Framed("snapshot-chunk-size") with { Least = 64 },
        new NumberSetting("max-snapshot-chunks-in-flight", 1),
        new SwitchSetting("allow-volatile-journal"),
        new SwitchSetting("allow-json-payloads"),
        new SwitchSetting("allow-plaintext"),
        Time("restart-backoff-min"),
        Time("restart-backoff-max") with { Beyond = "not below `restart-backoff-min`" },
        new TextSetting("disk-directory", "the path of a folder, or an empty text"),
        new SizeSetting("min-free-disk", 0, KiB * TiB),
        Dispatcher with { Key = "dispatcher" },
        Dispatcher with { Key = "state-machine-dispatcher" },
        Dispatcher with { Key = "snapshot-dispatcher" },
        new TextSetting("client.cluster-id", "the id of a cluster, or an empty text"),
        Time("client.timeout"),
        Time("client.probe-interval"),
        Time("client.query-resend-after"),
        new SwitchSetting("client.session"),
        new TimeSetting("client.session-timeout", Millisecond, 365 * Day),
        new NumberSetting("client.max-pending-requests", 1),
        Dispatcher with { Key = "client.dispatcher" },
    ];

    private static readonly Dictionary<string, Setting> ByPath = All.ToDictionary(setting => setting.Path);

    public static T Of<T>(string path)
        where T : Setting => (T)ByPath[path];

    private static TimeSetting Time(string key) => new(key, Millisecond, Day);

    private static SizeSetting ForAnEntry(string key) => new(key, KiB, TiB)
    {
        Beyond = $"at least `max-command-size` and the {SettingsChecks.EntryBytes} bytes of an entry",
    };

    private static SizeSetting Framed(string key) => new(key, KiB, int.MaxValue)
    {
        Beyond = $"{SettingsChecks.EnvelopeBytes} bytes below `akka.remote.dot-netty.tcp.maximum-frame-size`",
    };
}
