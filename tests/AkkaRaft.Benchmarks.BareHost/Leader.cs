using Akka.Actor;

namespace AkkaRaft.Benchmarks.BareHost;

/// <summary>Replicates one batch at a time. It applies the batch when it and one follower have persisted it.</summary>
internal sealed class Leader : ReceiveActor
{
    /// <summary>A batch must fit into Akka.Remote's default frame of 128,000 bytes.</summary>
    private const int MaxBatchCommands = 512;

    private readonly Replica _replica;
    private readonly IActorRef[] _followers;
    private readonly Queue<Proposal> _waiting = [];
    private readonly List<Proposal> _inFlight = [];
    private byte[] _batch = [];
    private long _batches;

    public Leader(Replica replica, IActorRef[] followers)
    {
        _replica = replica;
        _followers = followers;
        Receive<Proposal>(OnProposal);
        Receive<long>(OnPersisted);
    }

    private void OnProposal(Proposal proposal)
    {
        _waiting.Enqueue(proposal);
        ReplicateIfIdle();
    }

    private void OnPersisted(long batches)
    {
        if (batches < _batches || _inFlight.Count == 0)
        {
            // The other follower was faster.
            return;
        }

        _replica.Apply(_batch);
        foreach (var proposal in _inFlight)
        {
            proposal.Applied.SetResult();
        }

        _inFlight.Clear();
        ReplicateIfIdle();
    }

    private void ReplicateIfIdle()
    {
        if (_inFlight.Count > 0 || _waiting.Count == 0)
        {
            return;
        }

        using var batch = new MemoryStream();
        while (_inFlight.Count < MaxBatchCommands && _waiting.TryDequeue(out var proposal))
        {
            _inFlight.Add(proposal);
            batch.Write(proposal.Command);
            batch.WriteByte(Replica.EndOfCommand);
        }

        _batch = batch.ToArray();
        _batches++;
        foreach (var follower in _followers)
        {
            follower.Tell(_batch);
        }

        _replica.Persist(_batch);
    }
}

/// <summary>The JSON of a command, and the task that its caller waits for.</summary>
internal sealed record Proposal(byte[] Command)
{
    public TaskCompletionSource Applied { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
