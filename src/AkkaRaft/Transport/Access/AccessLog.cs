using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Transport;

/// <summary>
/// Logs and counts the refusals and the administrative acts of one listener. Each kind has its own budget of lines, so a flood of one
/// kind hides no other. The counters miss nothing. Thread-safe.
/// </summary>
internal sealed class AccessLog
{
    public const string AkkaPort = "akka";
    public const string EtcdPort = "etcd";
    public const string HttpPort = "http";

    private const int MaxPolls = 256;

    /// <summary>The time within which a repeated poll counts as the same act.</summary>
    private static readonly TimeSpan PollWindow = TimeSpan.FromMinutes(1);
    private static readonly ConditionalWeakTable<ActorSystem, AccessLog> BySystem = [];

    private readonly ActorSystem _system;
    private readonly string _listener;
    private readonly BoundedLog _log;
    private readonly Dictionary<string, TimeSpan> _lastPolls = [];

    /// <summary>For the sender of each accepted connection: its IP address and its certificate, in words.</summary>
    private readonly ConcurrentDictionary<Address, string> _clients = new();

    public AccessLog(ActorSystem system, string listener)
    {
        _system = system;
        _listener = listener;
        _log = BoundedLog.For(system, typeof(AccessLog));

        // Counters start at 0, so that rates and alerts see the first increment.
        RaftMetrics.AdministrativeActs.Add(0, Listener);
        foreach (var kind in Enum.GetValues<RefusalKind>())
        {
            RaftMetrics.Refusals.Add(0, Listener, ReasonOf(kind));
        }
    }

    private KeyValuePair<string, object?> Listener => new("raft.listener", _listener);

    private TimeSpan Now => _system.Scheduler.MonotonicClock;

    public static AccessLog OfRemoting(ActorSystem system) => BySystem.GetValue(system, _ => new AccessLog(system, AkkaPort));

    public static string CallerOf(string address, string? user = null) =>
        user is null ? $"a caller at {address}" : $"the user '{user}' at {address}";

    public string CallerOf(IActorRef sender, string? user = null) => CallerOf(NameOf(sender), user);

    /// <summary>Describes a sender by its connection if our transport has accepted that, and otherwise by its claimed address.</summary>
    public string NameOf(IActorRef sender) => sender switch
    {
        RelayedCaller relayed => relayed.Name,
        { Path.Address: { HasGlobalScope: true } address } => _clients.GetValueOrDefault(address) ?? $"{address}",
        _ => "this process",
    };

    public void Introduce(Address sender, string name, Task until)
    {
        _clients[sender] = name;
        until.ContinueWith(_ => _clients.TryRemove(KeyValuePair.Create(sender, name)), TaskScheduler.Default);
    }

    /// <summary>Counts a refusal that the caller logs itself.</summary>
    public void Count(RefusalKind kind) => RaftMetrics.Refusals.Add(1, Listener, ReasonOf(kind));

    public void Refused(RefusalKind kind, string caller, string request, string why)
    {
        Count(kind);
        _log.About($"{_listener} {kind}").Warning(
            "The {Listener} port refused {Request} from {Caller}: {Why}", _listener, request, caller, why);
    }

    /// <summary>Records a permitted request. Whether it then succeeds is for the server to say.</summary>
    /// <param name="caller">Who has sent it.</param>
    /// <param name="act">One of a few fixed names.</param>
    /// <param name="details">What it concerns. This must hold no secret.</param>
    public void Admitted(string caller, string act, string details = "")
    {
        RaftMetrics.AdministrativeActs.Add(1, Listener);
        if (RepeatedEntries.Of(_system).Admits(LogLevel.InfoLevel, $"{_listener} {act}", cause: null, Now, out var note))
        {
            var request = $"{act} {FailureText.Shortened(details)}".TrimEnd();
            _log.Info("The {Listener} port admitted {Request} from {Caller}{Note}", _listener, request, caller, note);
        }
    }

    /// <summary>Like <see cref="Admitted"/>, for a request that its client repeats until the work is done.</summary>
    public void AdmittedPoll(string caller, string act, string details = "")
    {
        if (IsNewPoll($"{caller} {act} {FailureText.Shortened(details)}"))
        {
            Admitted(caller, act, details);
        }
    }

    private static KeyValuePair<string, object?> ReasonOf(RefusalKind kind) =>
        new("raft.access.reason", JsonNamingPolicy.SnakeCaseLower.ConvertName($"{kind}"));

    private bool IsNewPoll(string poll)
    {
        lock (_lastPolls)
        {
            var isNew = !_lastPolls.TryGetValue(poll, out var last) || Now - last > PollWindow;
            if (_lastPolls.Count >= MaxPolls)
            {
                // Forgetting only lets some polls be logged again.
                _lastPolls.Clear();
            }

            _lastPolls[poll] = Now;
            return isNew;
        }
    }
}
