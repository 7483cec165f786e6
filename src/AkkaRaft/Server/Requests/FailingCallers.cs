using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// Holds back callers whose commands keep throwing on a mutable state. All other commands wait while the state is rebuilt, so each caller
/// and type of command gets only a share of the time.
/// </summary>
internal sealed class FailingCallers(ServerContext server)
{
    /// <summary>
    /// How many times a rebuild's duration counts against its caller. This leaves three quarters of the time to the others.
    /// </summary>
    private const int Weight = 4;
    private const int MaxCallers = 1000;

    /// <summary>What a caller may use at once. Quick or rare rebuilds hold nobody back.</summary>
    private static readonly TimeSpan Allowance = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(30);

    /// <summary>How long after a pause the caller gets only one command at a time. A burst would block the others again.</summary>
    private static readonly TimeSpan Probation = TimeSpan.FromSeconds(10);

    private readonly Dictionary<Caller, Debt> _debts = [];

    public void OnRebuilt(CommandCausedRebuild rebuild)
    {
        var caller = CallerOf(rebuild.Request);
        if (!_debts.TryGetValue(caller, out var debt))
        {
            if (_debts.Count >= MaxCallers)
            {
                _debts.Remove(_debts.MinBy(each => each.Value.PaidAt).Key);
            }

            debt = new Debt { PaidAt = server.Now - Allowance };
            _debts.Add(caller, debt);
        }

        // The time of the rebuild itself must not count towards paying for it.
        var paidAt = Max(debt.PaidAt, server.Now - rebuild.Duration - Allowance) + (Weight * rebuild.Duration);
        debt.PaidAt = paidAt < server.Now + MaxPause ? paidAt : server.Now + MaxPause;
        if (debt.PaidAt > server.Now)
        {
            debt.ProbationEnds = debt.PaidAt + Probation;
        }
    }

    /// <summary>Returns why a decoded command must wait, or null if it may enter the log.</summary>
    /// <param name="request">The command.</param>
    /// <param name="index">The index that it would get.</param>
    public string? WhyHeldBack(PendingRequest request, LogIndex index)
    {
        if (_debts.Count == 0 || !_debts.TryGetValue(CallerOf(request), out var debt) || server.Now >= debt.ProbationEnds)
        {
            return null;
        }

        if (server.Now >= debt.PaidAt && debt.LastAdmitted <= server.Protocol.LastApplied)
        {
            debt.LastAdmitted = index;
            return null;
        }

        return $"this client's {CallerOf(request).Command.Name} commands keep throwing, and each makes the servers rebuild their state."
            + " Fix the exception, or make the state immutable";
    }

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    /// <summary>
    /// Identifies a caller by its session and the type of its command. Each <c>Ask</c> has a sender of its own, so a caller without a
    /// session is its actor system.
    /// </summary>
    private static Caller CallerOf(PendingRequest request)
    {
        var command = (request.Decoded as EntityMessage)?.Message ?? request.Decoded;
        object? sender = request.Entry is SessionCommand inSession ? inSession.SessionId : request.Client.Path.Address;
        return new Caller(sender, command?.GetType() ?? typeof(object));
    }

    private readonly record struct Caller(object? Sender, Type Command);

    private sealed class Debt
    {
        /// <summary>The time until which the caller is held back.</summary>
        public TimeSpan PaidAt { get; set; }

        public TimeSpan ProbationEnds { get; set; }

        public LogIndex LastAdmitted { get; set; }
    }
}

/// <summary>A command has thrown on a mutable state, and all later ones have waited for the given time.</summary>
internal sealed record CommandCausedRebuild(PendingRequest Request, TimeSpan Duration);
