using System.Runtime.CompilerServices;
using System.Text;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>A property that must always hold. It is notified of each event, and checks only what that event may have changed.</summary>
internal abstract class Invariant
{
    /// <summary>The world that is watched.</summary>
    public required World World { get; init; }

    /// <summary>
    /// The history that is checked. The invariant sees its servers and, while it is the latest, the servers without a history.
    /// </summary>
    public required ClusterHistory History { get; init; }

    /// <summary>What is committed in the history.</summary>
    protected Ledger Ledger => History.Ledger;

    /// <summary>A server has started with the state that it recovered from its journal.</summary>
    public virtual void AfterStart(SimulatedServer server)
    {
    }

    /// <summary>A server has processed an input. Its <see cref="SimulatedServer.Change"/> holds what changed.</summary>
    public virtual void AfterStep(SimulatedServer server, RaftInput input)
    {
    }

    /// <summary>A server has become leader.</summary>
    public virtual void OnLeader(SimulatedServer server)
    {
    }

    /// <summary>An entry was reported as committed for the first time.</summary>
    public virtual void OnFirstCommitted(SimulatedServer server, LogEntry entry)
    {
    }

    /// <summary>A server reports an entry as committed, whether or not it is the first to do so.</summary>
    public virtual void OnCommitted(SimulatedServer server, LogEntry entry)
    {
    }

    /// <summary>A message is about to be sent.</summary>
    public virtual void OnSend(SimulatedServer server, RaftMessage message)
    {
    }

    /// <summary>An entry is about to be applied.</summary>
    public virtual void BeforeApply(SimulatedServer server, LogEntry entry)
    {
    }

    /// <summary>An entry was applied.</summary>
    public virtual void AfterApply(SimulatedServer server, LogEntry entry)
    {
    }

    /// <summary>A server is about to acknowledge a client's command as committed and applied.</summary>
    public virtual void OnAcknowledged(SimulatedServer server, Attempt attempt, LogEntry entry)
    {
    }

    /// <summary>A server is about to reject a client's request, which must then never take effect.</summary>
    public virtual void OnRejected(SimulatedServer server, Attempt attempt)
    {
    }

    /// <summary>The run is over.</summary>
    public virtual void AtEnd()
    {
    }

    /// <summary>Ends the run with the facts.</summary>
    protected void Require(
        bool condition, SimulatedServer server, [InterpolatedStringHandlerArgument(nameof(condition))] Facts facts)
    {
        if (!condition)
        {
            throw Broken(server, facts.ToString());
        }
    }

    protected InvariantBrokenException Broken(SimulatedServer server, string facts) => new(GetType().Name, $"{server.Id}: {facts}");

    /// <summary>Builds the failure message, at no cost while the condition holds.</summary>
    [InterpolatedStringHandler]
    protected readonly ref struct Facts
    {
        private readonly StringBuilder? _text;

        public Facts(int literalLength, int formattedCount, bool condition) =>
            _text = condition ? null : new StringBuilder(literalLength + (formattedCount * 8));

        public void AppendLiteral(string literal) => _text?.Append(literal);

        public void AppendFormatted<T>(T value) => _text?.Append(value);

        public override string ToString() => _text?.ToString() ?? "";
    }
}
