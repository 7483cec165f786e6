using Akka.Actor;

namespace AkkaRaft.Benchmarks.BareHost;

/// <summary>Persists each batch, replies with the number of batches that it has, and applies the batch at once.</summary>
internal sealed class Follower : ReceiveActor
{
    private long _batches;

    public Follower(Replica replica) => Receive<byte[]>(batch =>
    {
        replica.Persist(batch);
        _batches++;
        Sender.Tell(_batches);
        replica.Apply(batch);
    });
}
