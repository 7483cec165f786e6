using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Sql;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Harness;

/// <summary>One host for all tests of a class. Each test uses ids and tags of its own.</summary>
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public abstract class PluginHost(string readJournal) : IAsyncLifetime
#pragma warning restore CA1001
{
    public TestHosts Hosts { get; } = new();

    public ActorSystem System => Hosts[0].System;

    public string ReadJournal => readJournal;

    public Task InitializeAsync() => Hosts.StartAsync(0, Configure);

    public Task DisposeAsync() => Hosts.DisposeAsync().AsTask();

    protected abstract void Configure(AkkaConfigurationBuilder akka);
}

public sealed class OnRaft() : PluginHost(RaftReadJournal.Identifier)
{
    protected override void Configure(AkkaConfigurationBuilder akka) => akka.WithOwnStore(Hosts);
}

public sealed class OnSql() : PluginHost(SqlPersistence.QueryConfigPath)
{
    protected override void Configure(AkkaConfigurationBuilder akka) => akka.WithSqlite(Hosts.PathOf("events.db"));
}
