using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;

namespace AkkaRaft.Server;

/// <summary>Reports to the supervisor, and to the log, why a server stops.</summary>
/// <param name="supervisor">The actor that restarts the server.</param>
/// <param name="log">The server's log.</param>
/// <param name="term">The server's term.</param>
internal sealed class FailureReporter(IActorRef supervisor, RaftServerLogger log, Func<Term> term)
{
    /// <summary>Reports a failure. The server starts again, unless that cannot help: an invariant is violated, or its data cannot be read.</summary>
    /// <param name="why">What failed.</param>
    /// <param name="cause">The exception.</param>
    /// <param name="ofJournal">Whether a write to the journal failed, as it does when the disk is full.</param>
    public void ReportFailure(string why, Exception cause, bool ofJournal = false)
    {
        log.Stops(term(), why, cause);
        var isFinal = cause is InvariantViolationException or DataDamagedException or SerializationException or RulesUnsupportedException;
        supervisor.Tell(isFinal ? new ServerRefused(cause) : new ServerFailed(why, ofJournal));
    }

    /// <summary>Reports that the journal cannot be replayed.</summary>
    /// <param name="lastRecord">The last record that was replayed.</param>
    /// <param name="cause">What Akka.Persistence says.</param>
    public void ReportReplayFailure(long lastRecord, Exception cause)
    {
        var why = $"the journal cannot be replayed after its record {lastRecord}: {FailureWords.Of(cause)}";
        ReportFailure(why, cause switch
        {
            InvariantViolationException or DataDamagedException => new DataDamagedException($"{why}.", cause),
            SerializationException => new SerializationException($"{why}.", cause),
            _ => cause,
        });
    }

    /// <summary>Stops the server because of a setting.</summary>
    public void Refuse(string key, string value, string expected) => Refuse(new RaftConfigurationException(key, value, expected));

    /// <summary>Stops the server because its data are damaged.</summary>
    public void RefuseDamaged(string why, Exception? cause = null) => Refuse(new DataDamagedException(why, cause));

    public void Refuse(Exception refusal)
    {
        supervisor.Tell(new ServerRefused(refusal));
        throw refusal;
    }
}
