using Akka.Configuration;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>Data directories without a journal.</summary>
internal static class Directories
{
    public static DataDirectory Lock(string path, string cluster, string server) => DataDirectory.Lock(
        path,
        new RaftJournal("none", Config.Empty, Config.Empty),
        new DirectoryIdentity(ClusterFormat.Latest, cluster, server),
        Assert.Fail);
}
