namespace AkkaRaft.StateMachine;

internal sealed class QueryRunner(ReplicatedState state, BackupService backups, ResultEncoder results, StateMachineFactory stateMachines)
{
    public object Decode(Payload query) => stateMachines.DecodeQuery(query);

    public void Stop() => backups.Stop();

    /// <summary>Returns null and sets <paramref name="blocking"/> if the query has to wait.</summary>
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
            return new NoResultAnswer(0, state.LastApplied, $"the state machine threw {cause.GetType().Name}: {cause.Message}");
        }

        blocking = result as BlockingQuery;
        return blocking is null ? Encode(result, query) : null;
    }

    public Answer Encode(object? result, object query) => results.Encode(state.LastApplied, result, query);
}
