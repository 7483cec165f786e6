using System.Runtime.Serialization;
using Akka.Actor;

namespace AkkaRaft.Node;

/// <summary>Logs why the server stops, and tells the supervisor whether a restart can help.</summary>
internal sealed class FailureReporter(IActorRef supervisor, ServerCore server)
{
    public void ReportFailure(string why, Exception cause, bool ofJournal = false)
    {
        server.Log.Stops(server.CurrentTerm, why, cause);
        var isFinal = cause is InvariantViolationException or DataDamagedException or SerializationException or RulesUnsupportedException;
        supervisor.Tell(isFinal ? new ServerRefused(cause) : new ServerFailed(why, ofJournal));
    }

    public void ReportReplayFailure(long lastRecord, Exception cause)
    {
        var why = $"the journal cannot be replayed after its record {lastRecord}: {FailureText.Of(cause)}";
        ReportFailure(why, cause switch
        {
            InvariantViolationException or DataDamagedException => new DataDamagedException($"{why}.", cause),
            SerializationException => new SerializationException($"{why}.", cause),
            _ => cause,
        });
    }

    public void Refuse(string key, string value, string expected) => Refuse(new RaftConfigurationException(key, value, expected));

    public void RefuseDamaged(string why, Exception? cause = null) => Refuse(new DataDamagedException(why, cause));

    public void Refuse(Exception refusal)
    {
        supervisor.Tell(new ServerRefused(refusal));
        throw refusal;
    }
}

internal static class FailureText
{
    /// <summary>
    /// Joins the messages of an exception and its innermost cause. Uses the last exception of an aggregate, because a journal reports a
    /// failed rollback before the error that caused the rollback.
    /// </summary>
    public static string Of(Exception failure)
    {
        while (failure is AggregateException { InnerExceptions: [.., var last] })
        {
            failure = last;
        }

        var cause = failure;
        while (cause.InnerException is { } inner)
        {
            cause = inner;
        }

        var (noticed, root) = (LineOf(failure), LineOf(cause));
        return noticed.Contains(root, StringComparison.Ordinal) ? noticed : $"{noticed}: {root}";
    }

    /// <summary>Truncates text from user code so that it fits in a message.</summary>
    public static string Shortened(string text) => text.Length <= 2000 ? text : $"{text[..2000]} …";

    private static string LineOf(Exception failure) => Shortened(failure.Message).ReplaceLineEndings(" ").TrimEnd('.');
}
