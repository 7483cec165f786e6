using Akka.Configuration;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Settings;

namespace AkkaRaft;

/// <summary>
/// The settings of a <see cref="RaftClient"/>. Most come from <c>akka-raft.client</c>, which <c>reference.conf</c> describes. The others
/// derive from <c>akka-raft</c> and from Akka.Remote's frame size.
/// </summary>
public sealed record RaftClientSettings
{
    private RaftClientSettings()
    {
    }

    private const int MaxSessionDays = 365;

    /// <summary>The client's cluster; empty to use the cluster of the first server that answers.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>
    /// The name of the state machine, if its hosts run several; null for the default one. An address without a path then stands for
    /// <c>/user/raft-NAME</c>.
    /// </summary>
    public string? StateMachine { get; internal init; }

    /// <summary>The total time allowed for a request, including retries.</summary>
    public required TimeSpan Timeout { get; init; }

    /// <summary>How long requests may stay unanswered before the client probes for the leader. It adds to the time of a failover.</summary>
    internal TimeSpan ProbeInterval { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a server may be unresponsive before the client reconnects: a second, or an election timeout if longer.</summary>
    internal TimeSpan ReconnectAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether to lift Akka.Remote's quarantine of a server's node even if the actor system uses Akka.Cluster.</summary>
    internal bool LiftQuarantine { get; init; }

    /// <summary>Whether commands use a session, which ensures that each is applied exactly once.</summary>
    public bool Session { get; init; } = true;

    /// <summary>How long an idle session lives, up to 365 days. Time without a leader does not count.</summary>
    /// <exception cref="RaftConfigurationException">The value is not positive, or too long.</exception>
    public TimeSpan SessionTimeout
    {
        get;
        init => field = value > TimeSpan.Zero && value <= TimeSpan.FromDays(MaxSessionDays)
            ? value
            : throw new RaftConfigurationException(
                nameof(SessionTimeout), $"{value}", $"a positive time of up to {MaxSessionDays} days is expected");
    } = TimeSpan.FromMinutes(10);

    /// <summary>Whether to probe only one contact point at first. This saves a short-lived client from opening many connections.</summary>
    internal bool AsksOneFirst { get; init; }

    /// <summary>A node that can relay to the contact points, which may all be out of reach.</summary>
    internal Gateway? Gateway { get; init; }

    /// <summary>The server in the client's own process, if there is one. The client prefers that server's history.</summary>
    internal ServerId? Home { get; init; }

    /// <summary>Whether the server at <see cref="Home"/> uses this client for its own work, which it must do in any history.</summary>
    internal bool IsPartOfServer { get; init; }

    /// <summary>The maximum number of pending requests.</summary>
    public required int MaxPendingRequests { get; init; }

    /// <summary>The dispatcher of the client's actor.</summary>
    internal string Dispatcher { get; init; } = Akka.Dispatch.Dispatchers.DefaultDispatcherId;

    /// <summary>The maximum size of a serialized command in bytes.</summary>
    public required int MaxCommandBytes { get; init; }

    /// <summary>The maximum size of an answer in bytes, limited by the frame size.</summary>
    internal int MaxAnswerBytes { get; init; } = SettingsChecks.DefaultFrameBytes - SettingsChecks.EnvelopeBytes;

    /// <summary>The maximum size in bytes of the commands or queries in one message.</summary>
    internal int MaxBatchBytes { get; init; }

    /// <summary>
    /// The most memory for the requests of one kind that wait to be sent. One flow gets half of it. Callers keep copies of their
    /// requests, so this is only an eighth of what the process may use.
    /// </summary>
    internal long MaxQueuedBytes { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8;

    /// <summary>Whether commands, queries and results may use Akka's JSON serializer.</summary>
    internal bool AllowJsonPayloads { get; init; }

    /// <summary>How often an active client refreshes the member list, so that it keeps working if its contact points are removed.</summary>
    internal TimeSpan MembersInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Reads and checks the settings for a named state machine, which <c>akka-raft.state-machines.NAME</c> can override.</summary>
    /// <param name="config">A system's whole configuration.</param>
    /// <param name="name">The name of a state machine other than its hosts' default one.</param>
    /// <exception cref="RaftConfigurationException">A value is invalid; the message names its key.</exception>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static RaftClientSettings From(Config config, string name)
    {
        NamedSettings.CheckName(name);
        return From(NamedSettings.Of(config, name)) with { StateMachine = name };
    }

    /// <summary>Reads and checks the settings.</summary>
    /// <param name="config">A system's whole configuration.</param>
    /// <exception cref="RaftConfigurationException">A value is invalid; the message names its key.</exception>
    public static RaftClientSettings From(Config config)
    {
        var reader = SettingsReader.WithDefaults(config);
        KeyChecks.RefuseUnknownKeys(config);
        return new RaftClientSettings
        {
            ClusterId = reader.Text("akka-raft.client.cluster-id"),
            Timeout = reader.Time("akka-raft.client.timeout"),
            ReconnectAfter = SettingsChecks.AtLeastElectionTimeout(reader, TimeSpan.FromSeconds(1)),
            LiftQuarantine = reader.Switch("akka-raft.lift-quarantine"),
            Session = reader.Switch("akka-raft.client.session"),
            SessionTimeout = reader.Time("akka-raft.client.session-timeout", maxDays: MaxSessionDays),
            MaxPendingRequests = reader.Number("akka-raft.client.max-pending-requests"),
            Dispatcher = PluginChecks.ReadDispatcher(reader, "akka-raft.client.dispatcher"),
            MaxCommandBytes = SettingsChecks.CommandBytes(reader),
            MaxBatchBytes = SettingsChecks.BatchBytes(reader),
            MaxAnswerBytes = SettingsChecks.PayloadBytes(reader),
            AllowJsonPayloads = reader.Switch("akka-raft.allow-json-payloads"),
        };
    }
}
