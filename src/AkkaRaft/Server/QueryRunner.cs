using AkkaRaft.Backups;
using AkkaRaft.Client;

namespace AkkaRaft.Server;

/// <summary>Asks the state machine, and turns what it returns or throws into an answer.</summary>
internal sealed class QueryRunner(ReplicatedState state, BackupService backups, ResultEncoder results, StateMachineFactory stateMachines)
{
    public object Decode(Payload query) => stateMachines.DecodeQuery(query);

    public void Stop() => backups.Stop();

    /// <param name="query">The query.</param>
    /// <param name="blocking">What the query waits for, if there is no answer yet.</param>
    /// <returns>The answer, or null if there is none yet.</returns>
    public Answer? Run(object query, out BlockingQuery? blocking)
    {
        blocking = null;
        object? result;
        try
        {
            result = query is BackupQuery backup ? backups.Answer(backup) : state.Query(query);
        }
        catch (Exception cause)
        {
            // A query changes nothing, so only its client is affected.
            return new NoResultAnswer(0, state.LastApplied, $"the query failed: {cause.GetType().Name}: {cause.Message}");
        }

        blocking = result as BlockingQuery;
        return blocking is null ? Encode(result, query) : null;
    }

    /// <summary>The answer with a result of the state machine.</summary>
    public Answer Encode(object? result, object query) => results.Encode(state.LastApplied, result, query);
}
