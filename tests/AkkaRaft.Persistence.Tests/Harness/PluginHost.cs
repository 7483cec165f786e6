using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Sql;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Harness;

/// <summary>One host for all tests of a class. Each test uses ids and tags of its own.</summary>
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public abstract class PluginHost(string readJournal, string second) : IAsyncLifetime
#pragma warning restore CA1001
{
    public TestHosts Hosts { get; } = new();

    public ActorSystem System => Hosts[0].System;

    public string ReadJournal => readJournal;

    /// <summary>The last part of the ids of a second journal, snapshot store and read journal.</summary>
    public string Second => second;

    public Task InitializeAsync() => Hosts.StartAsync(0, Configure);

    public Task DisposeAsync() => Hosts.DisposeAsync().AsTask();

    protected abstract void Configure(AkkaConfigurationBuilder akka);
}

public sealed class OnRaft() : PluginHost(RaftReadJournal.Identifier, "second-raft")
{
    protected override void Configure(AkkaConfigurationBuilder akka) => akka.WithOwnStore(Hosts).WithRaftPersistenceNamespace("second");
}

public sealed class OnSql() : PluginHost(SqlPersistence.QueryConfigPath, "second")
{
    protected override void Configure(AkkaConfigurationBuilder akka)
    {
        akka.WithSqlite(Hosts.PathOf("events.db"));
        var second = ConfigurationFactory.ParseString(Stores.SqlSettings(Hosts.PathOf("second.db")))
            .WithFallback(SqlPersistence.DefaultConfiguration);
        foreach (var kind in (string[])["journal", "snapshot-store", "query.journal"])
        {
            var id = $"akka.persistence.{kind}.second";
            akka.AddHocon($"{id} {{ plugin-id = {id}, write-plugin = akka.persistence.journal.second }}", HoconAddMode.Prepend);
            akka.AddHocon(second.GetConfig($"akka.persistence.{kind}.sql").MoveTo(id), HoconAddMode.Append);
        }
    }
}
