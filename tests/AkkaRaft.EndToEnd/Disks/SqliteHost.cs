using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>A user's host with a cluster of one server and a SQLite journal.</summary>
internal static class SqliteHost
{
    public static TestHost In(string directory) => new(akka => akka.WithRaft<KeyValueStore>(raft =>
    {
        raft.ClusterId = "hosted";
        raft.ServerId = "only";
        raft.Members["only"] = "akka://app";
        raft.UseSqlite(directory);
    }));
}
