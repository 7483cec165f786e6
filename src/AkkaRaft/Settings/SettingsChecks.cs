using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Settings;

/// <summary>Checks that a server's settings agree with each other and with Akka.Remote's, and derives the limits on sizes.</summary>
internal static class SettingsChecks
{
    /// <summary>Frame space reserved for the envelopes of Akka.Remote and AkkaRaft.</summary>
    public const int EnvelopeBytes = 4096;

    /// <summary>Akka's default maximum frame size.</summary>
    public const int DefaultFrameBytes = 128_000;

    public const string FrameKey = "akka.remote.dot-netty.tcp.maximum-frame-size";
    private const string HostKey = RemotePort.HostKey;
    private const string PublicHostKey = "akka.remote.dot-netty.tcp.public-hostname";
    private const string TlsKey = RemotePort.TlsKey;
    private const string UntrustedKey = "akka.remote.untrusted-mode";
    private const string TrustedKey = "akka.remote.trusted-selection-paths";
    private const string ExecutorKey = "akka.actor.default-dispatcher.executor";
    private const string ProviderKey = "akka.actor.provider";
    private const string RolesKey = "akka.cluster.roles";
    private const string MembersKey = "akka-raft.members";
    private const string CommandKey = "akka-raft.max-command-size";
    private const string ByCluster = "akka-raft.discovery = cluster";
    public const string NameText = "a name of 1 to 64 letters, digits, '-', '_' or '.' with at least one letter or digit";

    /// <summary>The upper bound for <c>max-command-size = auto</c>: a value of 1.5 MiB (etcd's request limit) plus its key.</summary>
    private const int LargestCommandBytes = 1540 * 1024;

    // A larger message would hold up the heartbeats behind it.
    private const int LargestBatchBytes = 64 * 1024;

    public static int FrameBytes(SettingsReader reader) =>
        reader.Config.HasPath(FrameKey) ? (int)reader.Size(FrameKey, min: 2 * EnvelopeBytes, max: int.MaxValue) : DefaultFrameBytes;

    /// <summary>The room for data in a frame. Akka.Remote drops larger messages.</summary>
    public static int PayloadBytes(SettingsReader reader) => FrameBytes(reader) - EnvelopeBytes;

    public static int BatchBytes(SettingsReader reader) => Math.Min(PayloadBytes(reader), LargestBatchBytes);

    public static int CommandBytes(SettingsReader reader)
    {
        var room = PayloadBytes(reader);
        var bytes = reader.Text(CommandKey) == "auto"
            ? Math.Min(room, LargestCommandBytes)
            : (int)reader.Size(CommandKey, max: int.MaxValue, what: "auto or a size");
        reader.Require(bytes <= room, CommandKey, $"it must not be above {room} bytes, which is {FrameKey} minus {EnvelopeBytes} bytes");
        return bytes;
    }

    /// <summary>Returns <c>usual</c> or the maximum election timeout, whichever is longer.</summary>
    public static TimeSpan AtLeastElectionTimeout(SettingsReader reader, TimeSpan usual) =>
        reader.Time("akka-raft.election-timeout-max") is var election && election > usual ? election : usual;

    public static string ProtocolOf(Config config) => RemotePort.HasTls(config) ? "akka.ssl.tcp" : "akka.tcp";

    public static void Check(SettingsReader reader, RaftSettings settings, bool hasJournal)
    {
        reader.Require(IsName(settings.ClusterId), "akka-raft.cluster-id", $"{NameText} is expected");
        reader.Require(IsName(settings.ServerId.Value), "akka-raft.server-id", $"{NameText} is expected");

        // HOCON files usually make the id a part of the data directory's path.
        reader.Require(
            PortableName.Matches(settings.ServerId.Value), "akka-raft.server-id",
            "it cannot name a folder on every system. Avoid a dot at either end, and the devices of Windows, such as nul or com1");
        CheckMembers(reader, settings);
        var protocol = settings.Protocol;
        reader.Require(
            protocol.ElectionTimeoutMax >= protocol.ElectionTimeoutMin,
            "akka-raft.election-timeout-max",
            $"it must not be below akka-raft.election-timeout-min, which is {SettingsReader.ToText(protocol.ElectionTimeoutMin)}");
        reader.Require(
            protocol.ElectionTimeoutMin >= 2 * protocol.HeartbeatInterval,
            "akka-raft.election-timeout-min",
            $"it must be at least twice akka-raft.heartbeat-interval, which is {SettingsReader.ToText(protocol.HeartbeatInterval)}");
        if (hasJournal)
        {
            PluginChecks.CheckJournal(reader.Config, settings);
            reader.Require(
                !settings.ArchivesLog || settings.BackupDirectory.Length > 0, "akka-raft.archive-log",
                "the archive is kept with the backups, so it needs akka-raft.backup-directory");
        }

        CheckNetwork(reader, settings);
        RemotePort.CheckValues(reader);
        CheckTiming(reader, protocol);
        AkkaChecks.RefuseSerializedMessages(reader.Config);
    }

    /// <summary>
    /// Checks that the cluster's and the members' ids are valid Unicode. Code can change the settings after they were checked, and a server
    /// must still recognize these names in its journal.
    /// </summary>
    public static void CheckStoredNames(RaftSettings settings)
    {
        RequireUnicode(nameof(settings.ClusterId), settings.ClusterId);
        RequireUnicode(nameof(settings.ServerId), settings.ServerId.Value);
        foreach (var member in settings.Members)
        {
            RequireUnicode("An id in Members", member.Id.Value);
        }

        static void RequireUnicode(string property, string name)
        {
            if (!StoredText.IsValid(name))
            {
                throw new RaftConfigurationException(property, "null or not valid Unicode", $"{NameText} is expected");
            }
        }
    }

    public static bool HasRemoting(SettingsReader reader) => HasProvider(reader, "remote") || HasProvider(reader, "cluster");

    public static void RequireClusterProvider(SettingsReader reader) => reader.Require(
        HasProvider(reader, "cluster"), ProviderKey, $"it must be 'cluster' for {ByCluster}, which finds servers through Akka.Cluster");

    private static void CheckMembers(SettingsReader reader, RaftSettings settings)
    {
        HashSet<ServerId> ids = [];
        HashSet<string> folders = new(StringComparer.OrdinalIgnoreCase);
        foreach (var (id, _) in settings.Members)
        {
            reader.Require(IsName(id.Value), MembersKey, $"'{id}' is not {NameText}");
            reader.Require(ids.Add(id), MembersKey, $"{id} appears more than once. Give each server its own id");
            reader.Require(
                folders.Add(id.Value), MembersKey,
                $"{id} differs from another id only in case, so they would share a folder on Windows and macOS. Rename one of them");
        }

        if (settings.Discovery == MemberDiscovery.Cluster)
        {
            CheckDiscovery(reader, settings);
        }
        else
        {
            CheckAddresses(reader, settings.Members);
        }

        var list = ids.Count == 0 ? "an empty list" : string.Join(", ", ids);
        reader.Require(
            ids.Contains(settings.ServerId) || settings is { Join: true, Discovery: MemberDiscovery.Cluster },
            "akka-raft.server-id",
            settings.Join ? $"{MembersKey} must include this server's own address (found: {list})" : $"{MembersKey} has only {list}");
    }

    private static void CheckDiscovery(SettingsReader reader, RaftSettings settings)
    {
        RequireClusterProvider(reader);
        var role = settings.DiscoveryRole;
        reader.Require(role.Length > 0, "akka-raft.discovery-role", "it must name the cluster role of the servers, such as raft");
        var roles = reader.Config.HasPath(RolesKey) ? reader.Config.GetStringList(RolesKey) : [];
        if (!roles.Contains(role))
        {
            var expected = $"it must include '{role}' (akka-raft.discovery-role): the other servers find this one by that role";
            throw new RaftConfigurationException(RolesKey, $"[{string.Join(", ", roles)}]", expected);
        }

        if (settings.Members.FirstOrDefault(member => member.Address.Length > 0) is { Id: var id })
        {
            throw reader.Wrong(MembersKey, $"with {ByCluster} it must list only ids, such as [node1, node2, node3]; {id} has an address");
        }
    }

    private static void CheckAddresses(SettingsReader reader, IReadOnlyList<RaftMember> members)
    {
        var protocol = ProtocolOf(reader.Config);
        foreach (var (index, member) in members.Index())
        {
            Require(member.Address.Length > 0, $"{member.Id} has no address. Addresses are optional only with {ByCluster}");
            Require(
                ActorPath.TryParse(member.ServerPath, out _),
                $"the address '{member.Address}' of {member.Id} is invalid. Use the form akka.tcp://raft@127.0.0.1:5001");
            var address = AddressOf(member);
            if (address.HasGlobalScope)
            {
                var why = NodeAddress.WhyNotNormal(address.Host);
                Require(address.Port is >= 1 and <= 65535, $"the address of {member.Id} must name a port from 1 to 65535");
                Require(why is null, $"in the address of {member.Id}, {why}");
                Require(address.Protocol == protocol, $"{TlsKey} requires the address of {member.Id} to begin with {protocol}://");
            }

            foreach (var earlier in members.Take(index))
            {
                Require(earlier.ServerPath != member.ServerPath, $"{earlier.Id} and {member.Id} have the same address");
                Require(
                    !NodeAddress.IsAlias(AddressOf(earlier), address),
                    $"{address.Host}:{address.Port} appears under two names. Use one protocol and system name per node");
            }
        }

        void Require(bool condition, string expected) => reader.Require(condition, MembersKey, expected);
    }

    private static void CheckNetwork(SettingsReader reader, RaftSettings settings)
    {
        if (settings.Discovery == MemberDiscovery.Cluster)
        {
            CheckHosts(reader, settings.ServerId, ReadHost(reader, PublicHostKey));
            return;
        }

        var isRemote = settings.Members.Any(each => (each.Id != settings.ServerId || settings.Join) && AddressOf(each).Host is not null);
        reader.Require(!isRemote || HasRemoting(reader), ProviderKey, "it must be 'remote' to reach members at other addresses");
        var self = settings.Members.First(member => member.Id == settings.ServerId);
        if (AddressOf(self).Host is { } host)
        {
            CheckHosts(reader, settings.ServerId, host);
            CheckReachable(reader, self);
        }
    }

    private static void CheckReachable(SettingsReader reader, RaftMember self)
    {
        var path = ActorPath.Parse(self.ServerPath).ToStringWithoutAddress();
        var isTrusted = !reader.Config.GetBoolean(UntrustedKey) || ListAt(reader, TrustedKey).Contains(path);
        reader.Require(
            isTrusted,
            TrustedKey,
            $"{UntrustedKey} is on. Add \"{path}\" for the other servers, and \"{path[..path.LastIndexOf('/')]}\" for clients");
    }

    private static IList<string> ListAt(SettingsReader reader, string key) =>
        reader.Config.HasPath(key) ? reader.Config.GetStringList(key) : [];

    /// <summary>Refuses the settings of Akka that would delay a server's heartbeats.</summary>
    private static void CheckTiming(SettingsReader reader, ProtocolOptions protocol)
    {
        var tick = reader.Config.GetTimeSpan(AkkaChecks.TickKey, AkkaChecks.ShortestTick);
        var isFine = tick <= AkkaChecks.ShortestTick || 2 * tick <= protocol.ElectionTimeoutMin || !AkkaChecks.HasTicks(reader.Config);
        reader.Require(
            isFine,
            AkkaChecks.TickKey,
            "heartbeats wait for the next tick, so it must be at most half of akka-raft.election-timeout-min, which is "
            + SettingsReader.ToText(protocol.ElectionTimeoutMin));

        // See tests/Upstream/akka-channel-executor-runs-actors-in-tell.sh.
        reader.Require(
            reader.Config.GetString(ExecutorKey) != "channel-executor",
            ExecutorKey,
            "that executor runs actors on the thread of the sender, which may be the server's. Use default-executor or fork-join-executor");
    }

    private static void CheckHosts(SettingsReader reader, ServerId self, string? publicHost)
    {
        const string expected = "it must be an address such as 127.0.0.1. Without one, Akka.Remote listens on all interfaces";
        var bound = ReadHost(reader, HostKey) ?? throw new RaftConfigurationException(HostKey, "missing or empty", expected);
        publicHost ??= bound;
        var isPublic = !NodeAddress.IsLoopback(publicHost) || !NodeAddress.IsLoopback(bound);
        if (isPublic && RemotePort.WhyOpen(reader.Config) is { } insecure)
        {
            RemotePort.RequireAllowPlaintext(reader, insecure, $"{self} listens on {bound} and is reached at {publicHost}");
        }
    }

    private static string? ReadHost(SettingsReader reader, string key) => reader.Config.GetString(key) switch
    {
        null or "" => null,
        var host => NodeAddress.WhyNotNormal(host) is { } why ? throw reader.Wrong(key, why) : host,
    };

    private static bool HasProvider(SettingsReader reader, string name) =>
        reader.Config.GetString(ProviderKey)?.Contains(name, StringComparison.OrdinalIgnoreCase) == true;

    private static Address AddressOf(RaftMember member) => ActorPath.Parse(member.ServerPath).Address;

    public static bool IsName(string text) =>
        text.Length is > 0 and <= 64 && text.Any(char.IsAsciiLetterOrDigit)
        && text.All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_' or '.');
}
