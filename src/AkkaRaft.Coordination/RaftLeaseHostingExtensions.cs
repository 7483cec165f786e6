using Akka.Hosting;

namespace AkkaRaft.Coordination;

/// <summary>Adds Raft-backed leases to Akka.Hosting.</summary>
public static class RaftLeaseHostingExtensions
{
    /// <summary>
    /// Configures Raft-backed leases and the key-value store's serializer. Pass the same options to Akka.Cluster.Hosting as its
    /// <c>LeaseImplementation</c>.
    /// </summary>
    public static AkkaConfigurationBuilder WithRaftLease(this AkkaConfigurationBuilder akka, RaftLeaseOptions? options = null)
    {
        options ??= new RaftLeaseOptions();
        options.Apply(akka);
        return akka;
    }
}
