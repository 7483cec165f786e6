using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>A user's host with a cluster of one server and a SQLite journal.</summary>
internal static class SqliteHost
{
    public static IHost In(string directory)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("app", akka => akka.WithRaftLogging().WithRaft<KeyValueStore>(raft =>
        {
            raft.ClusterId = "hosted";
            raft.ServerId = "only";
            raft.Members["only"] = "akka://app";
            raft.UseSqlite(directory);
        }));
        builder.Services.AddRaftClient();
        return builder.Build();
    }
}
