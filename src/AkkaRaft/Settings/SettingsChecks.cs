using System.Net;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace AkkaRaft.Settings;

internal static class SettingsChecks
{
    /// <summary>Frame space reserved for the envelopes of Akka.Remote and AkkaRaft.</summary>
    public const int EnvelopeBytes = 4096;

    /// <summary>The overhead of a log entry.</summary>
    public const int EntryBytes = 24;

    public const string NameText = "a name of 1 to 64 letters, digits, '-', '_' or '.' with at least one letter or digit";
    public const string FrameKey = "akka.remote.dot-netty.tcp.maximum-frame-size";
    private const string HostKey = "akka.remote.dot-netty.tcp.hostname";
    private const string PublicHostKey = "akka.remote.dot-netty.tcp.public-hostname";
    private const string TlsKey = "akka.remote.dot-netty.tcp.enable-ssl";

    /// <summary>Akka's default.</summary>
    public const int DefaultFrameBytes = 128_000;

    /// <summary>A value of 1.5 MiB (etcd's request limit) plus its key.</summary>
    private const int LargestCommandBytes = 1540 * 1024;

    private const string CommandKey = "akka-raft.max-command-size";

    public static int CommandBytes(SettingsReader reader) => reader.Text(CommandKey) == "auto"
        ? Math.Clamp(FrameBytes(reader) - EnvelopeBytes, 1, LargestCommandBytes)
        : (int)reader.Size(CommandKey, max: int.MaxValue, what: "auto or a size");

    public static int FrameBytes(SettingsReader reader) =>
        reader.Config.HasPath(FrameKey) ? (int)reader.ForeignSize(FrameKey) : DefaultFrameBytes;

    public static void Check(SettingsReader reader, RaftSettings settings)
    {
        CheckNames(reader, settings);
        CheckMembers(reader, settings);
        CheckTimes(reader, settings);
        CheckFrame(reader, settings.Protocol.MaxBatchBytes, settings.Protocol.MaxCommandBytes, settings.Protocol.SnapshotChunkBytes);
        CheckBounds(reader, settings);
        PluginChecks.CheckJournal(reader, settings);
        PluginChecks.CheckDispatchers(reader, settings);
        CheckNetwork(reader, settings);
    }

    /// <summary>A misspelled key would silently leave the default in effect.</summary>
    public static void RefuseUnknownKeys(Config config)
    {
        if (config.HasPath("akka-raft"))
        {
            RefuseUnknownKeys(config, Raft.DefaultConfig, "akka-raft");
        }
    }

    private static void RefuseUnknownKeys(Config config, Config known, string path)
    {
        var knownKeys = FieldsOf(known, path).Keys;
        foreach (var (key, value) in FieldsOf(config, path))
        {
            if (!knownKeys.Contains(key))
            {
                if ((path, key) is ("akka-raft", "clock-interval"))
                {
                    throw new RaftConfigurationException(
                        $"{path}.{key}", "an old name", $"the setting is now called {path}.time-entry-interval");
                }

                var nearest = knownKeys.MinBy(candidate => Distance(candidate, key));
                throw new RaftConfigurationException($"{path}.{key}", "not a setting", $"the closest match is {path}.{nearest}");
            }

            var child = $"{path}.{key}";
            if (value.IsObject() && child != "akka-raft.members" && known.GetValue(child)?.IsObject() == true)
            {
                RefuseUnknownKeys(config, known, child);
            }
        }
    }

    // GetConfig fails if a fallback has no object at the path.
    private static Dictionary<string, HoconValue> FieldsOf(Config config, string path) => config.GetValue(path)?.GetObject()?.Items ?? [];

    private static void CheckNames(SettingsReader reader, RaftSettings settings)
    {
        if (!IsName(settings.ClusterId))
        {
            throw reader.Wrong("akka-raft.cluster-id", $"{NameText} is expected");
        }

        if (!IsName(settings.ServerId.Value))
        {
            throw reader.Wrong("akka-raft.server-id", $"{NameText} is expected");
        }
    }

    private static void CheckMembers(SettingsReader reader, RaftSettings settings)
    {
        const string key = "akka-raft.members";
        if (settings.Members.FirstOrDefault(member => !IsName(member.Id.Value)) is { } nameless)
        {
            throw reader.Wrong(key, $"'{nameless.Id}' is not {NameText}");
        }

        if (settings.Members.GroupBy(member => member.Id).FirstOrDefault(group => group.Count() > 1) is { } same)
        {
            throw reader.Wrong(key, $"{same.Key} appears more than once. Give each server its own id");
        }

        if (settings.Discovery == MemberDiscovery.Cluster)
        {
            DiscoveryChecks.CheckServer(reader, settings);
        }
        else
        {
            CheckAddresses(reader, key, settings.Members);
            if (settings.AutoJoin)
            {
                throw reader.Wrong("akka-raft.auto-join", "it needs akka-raft.discovery = cluster to discover new servers");
            }
        }

        if (settings.Members.All(member => member.Id != settings.ServerId)
            && !(settings is { Join: true, Discovery: MemberDiscovery.Cluster }))
        {
            var expected = settings.Join
                ? $"{key} must hold at least this server's own address, and has {NamesIn(settings.Members)}"
                : $"{key} has only {NamesIn(settings.Members)}";
            throw reader.Wrong("akka-raft.server-id", expected);
        }
    }

    private static void CheckAddresses(SettingsReader reader, string key, IReadOnlyList<RaftMember> members)
    {
        foreach (var member in members)
        {
            if (member.Address.Length == 0)
            {
                throw reader.Wrong(key, $"{member.Id} has no address, which may be left out only with akka-raft.discovery = cluster");
            }

            if (!ActorPath.TryParse(member.ServerPath, out _))
            {
                throw reader.Wrong(
                    key, $"the address '{member.Address}' of {member.Id} is invalid. Use the form akka.tcp://raft@127.0.0.1:5001");
            }

            CheckAddress(reader, member);
        }

        if (members.GroupBy(member => member.ServerPath).FirstOrDefault(group => group.Count() > 1) is { } shared)
        {
            throw reader.Wrong(key, $"{string.Join(" and ", shared.Select(member => member.Id))} have the same address");
        }

        var addresses = members.Select(member => ActorPath.Parse(member.ServerPath).Address).Distinct().ToList();
        if (addresses.FirstOrDefault(one => addresses.Exists(other => NodeAddress.IsAlias(one, other))) is { } alias)
        {
            throw reader.Wrong(key, $"{alias.Host}:{alias.Port} appears under two names. Use one protocol and system name per node");
        }
    }

    private static void CheckAddress(SettingsReader reader, RaftMember member)
    {
        var address = ActorPath.Parse(member.ServerPath).Address;
        if (!address.HasGlobalScope)
        {
            return;
        }

        if (address.Port is null or < 1 or > ushort.MaxValue)
        {
            throw reader.Wrong("akka-raft.members", $"the address of {member.Id} must name a port from 1 to {ushort.MaxValue}");
        }

        if (NodeAddress.WhyNotNormal(address.Host) is { } why)
        {
            throw reader.Wrong("akka-raft.members", $"in the address of {member.Id} {why}");
        }

        var protocol = reader.Config.GetBoolean(TlsKey) ? "akka.ssl.tcp" : "akka.tcp";
        if (address.Protocol != protocol)
        {
            throw reader.Wrong("akka-raft.members", $"{TlsKey} requires the address of {member.Id} to begin with {protocol}://");
        }
    }

    private static string NamesIn(IReadOnlyList<RaftMember> members) =>
        members.Count == 0 ? "an empty list" : string.Join(", ", members.Select(member => member.Id));

    private static void CheckTimes(SettingsReader reader, RaftSettings settings)
    {
        var protocol = settings.Protocol;
        reader.NotBelow(
            "akka-raft.election-timeout-max", protocol.ElectionTimeoutMax, "akka-raft.election-timeout-min", protocol.ElectionTimeoutMin);
        reader.NotBelow(
            "akka-raft.reconnect-after", settings.ReconnectAfter, "akka-raft.election-timeout-max", protocol.ElectionTimeoutMax);
        reader.NotBelow(
            "akka-raft.restart-backoff-max", settings.RestartBackoffMax, "akka-raft.restart-backoff-min", settings.RestartBackoffMin);
        reader.NotBelow(
            "akka-raft.max-write-stall", protocol.MaxWriteStall, "akka-raft.election-timeout-max", protocol.ElectionTimeoutMax);
        if (protocol is { LeaseReads: true, CheckQuorum: false })
        {
            throw reader.Wrong("akka-raft.lease-reads", "it needs akka-raft.check-quorum = on, or other servers ignore the lease");
        }

        if (protocol.ElectionTimeoutMin < 2 * protocol.HeartbeatInterval)
        {
            throw reader.Wrong(
                "akka-raft.election-timeout-min",
                "it must be at least two heartbeats, and akka-raft.heartbeat-interval is "
                + SettingsReader.ToText(protocol.HeartbeatInterval));
        }
    }

    /// <summary>Akka.Remote drops messages that exceed the frame size.</summary>
    public static void CheckFrame(SettingsReader reader, int maxBatchBytes, int maxCommandBytes, int snapshotChunkBytes = 0)
    {
        var room = FrameBytes(reader) - EnvelopeBytes;
        Fits("akka-raft.max-batch-size", maxBatchBytes);
        Fits(CommandKey, maxCommandBytes);
        Fits("akka-raft.snapshot-chunk-size", snapshotChunkBytes);

        void Fits(string key, int sizeBytes)
        {
            if (sizeBytes > room)
            {
                throw reader.Wrong(
                    key, $"it must not be above {room} bytes, which is {FrameKey} minus {EnvelopeBytes} bytes of overhead");
            }
        }
    }

    /// <summary>A limit smaller than one entry would reject that command as overloaded forever.</summary>
    private static void CheckBounds(SettingsReader reader, RaftSettings settings)
    {
        var least = (long)settings.Protocol.MaxCommandBytes + EntryBytes;
        HoldsOne("akka-raft.max-uncommitted-size", settings.Protocol.MaxUncommittedBytes);
        HoldsOne("akka-raft.max-unapplied-size", settings.Protocol.MaxUnappliedBytes);

        void HoldsOne(string key, long sizeBytes)
        {
            if (sizeBytes < least)
            {
                throw reader.Wrong(
                    key, $"it must not be below {least} bytes: akka-raft.max-command-size plus {EntryBytes} bytes of overhead");
            }
        }
    }

    private static void CheckNetwork(SettingsReader reader, RaftSettings settings)
    {
        if (settings.Discovery == MemberDiscovery.Cluster)
        {
            var publicHost = reader.Config.GetString(PublicHostKey) ?? "";
            if (NodeAddress.WhyNotNormal(publicHost) is { } why)
            {
                throw new RaftConfigurationException(PublicHostKey, $"'{publicHost}'", why);
            }

            CheckHosts(reader, settings.ServerId, publicHost.Length > 0 ? publicHost : reader.Config.GetString(HostKey) ?? "");
            return;
        }

        var self = settings.Members.First(member => member.Id == settings.ServerId);
        var reached = settings.Members.Where(member => member.Id != settings.ServerId || settings.Join);
        var provider = reader.Config.GetString("akka.actor.provider", "local");
        if (reached.Any(member => HostOf(member) is not null)
            && !provider.Contains("remote", StringComparison.OrdinalIgnoreCase)
            && !provider.Contains("cluster", StringComparison.OrdinalIgnoreCase))
        {
            throw new RaftConfigurationException(
                "akka.actor.provider", $"'{provider}'", "it must be 'remote' to reach members at other addresses");
        }

        if (HostOf(self) is { } host)
        {
            CheckHosts(reader, self.Id, host);
        }
    }

    /// <summary>Akka.Remote silently listens on all interfaces if <c>hostname</c> is missing.</summary>
    private static void CheckHosts(SettingsReader reader, ServerId self, string host)
    {
        var bound = reader.Config.GetString(HostKey) ?? "";
        if (bound.Length == 0)
        {
            throw new RaftConfigurationException(
                HostKey,
                "missing or empty",
                "the address to listen on is expected, such as 127.0.0.1: Akka.Remote would listen on all interfaces");
        }

        if (NodeAddress.WhyNotNormal(bound) is { } why)
        {
            throw new RaftConfigurationException(HostKey, $"'{bound}'", why);
        }

        var isProtected = reader.Config.GetBoolean(TlsKey) || reader.Switch("akka-raft.allow-plaintext");
        if ((!IsLoopback(host) || !IsLoopback(bound)) && !isProtected)
        {
            throw new RaftConfigurationException(
                TlsKey,
                "off",
                $"{self} listens on {bound} and is reached at {host}, which is not loopback. Turn TLS on, or set"
                + " akka-raft.allow-plaintext = on");
        }
    }

    private static string? HostOf(RaftMember member) => ActorPath.Parse(member.ServerPath).Address.Host;

    private static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host.Trim('[', ']'), out var address) && IPAddress.IsLoopback(address));

    private static bool IsName(string text) =>
        text.Length is > 0 and <= 64 && text.Any(char.IsAsciiLetterOrDigit)
        && text.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_' or '.');

    /// <summary>Levenshtein distance.</summary>
    public static int Distance(string left, string right)
    {
        var row = Enumerable.Range(0, right.Length + 1).ToArray();
        for (var i = 1; i <= left.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= right.Length; j++)
            {
                var above = row[j];
                var replaced = diagonal + (left[i - 1] == right[j - 1] ? 0 : 1);
                row[j] = Math.Min(replaced, Math.Min(above, row[j - 1]) + 1);
                diagonal = above;
            }
        }

        return row[^1];
    }
}
