using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence.Sql;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Samples.Tests;

/// <summary>An application can bring its own journal.</summary>
[Trait("Lane", "ci")]
public sealed class CustomJournalTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Free(1)[0];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_server_keeps_its_log_in_the_journal_of_the_application()
    {
        var journal = new CustomJournal(Path.Combine(_folder.Path, "custom.db"));

        Assert.Equal(5L, await StartAndAddAsync(journal, 5));
        Assert.Equal(7L, await StartAndAddAsync(journal, 2));

        Assert.Equal([new ServerId("a"), new ServerId("a")], journal.PreparedFor);
        Assert.True(File.Exists(Path.Combine(_folder.Path, "custom.db")));
    }

    [Fact]
    public async Task A_journal_can_refuse_to_start()
    {
        var journal = new CustomJournal(Path.Combine(_folder.Path, "custom.db")) { Refusal = new("The database could lose writes.") };

        var failure = await Assert.ThrowsAsync<RaftStartException>(() => StartAndAddAsync(journal, 1));

        Assert.Same(journal.Refusal, failure.InnerException);
    }

    private async Task<long> StartAndAddAsync(RaftJournal journal, long amount)
    {
        await using var host = new TestHost(akka => akka
            .AddHocon("akka.loglevel = OFF, akka-raft.min-free-disk = 0", HoconAddMode.Prepend)
            .WithRaft<Sum>(raft =>
            {
                raft.ServerId = "a";
                raft.AddMembers($"a=127.0.0.1:{_port}").UseJournal(journal, _folder.Path);
            }));
        await host.StartAsync();
        await host.Client.WhenReadyAsync().WaitAsync(TimeSpan.FromMinutes(1));
        return (await host.Client.ProposeAsync<long>(amount)).Result;
    }

    private sealed class CustomJournal(string file) : RaftJournal(
        SqlPlugin,
        SqlSettings("SQLite.MS", $"Data Source={file};Pooling=False", createsTables: true),
        SqlDefaults.WithFallback(SqlPersistence.DefaultConfiguration))
    {
        public List<ServerId> PreparedFor { get; } = [];

        public RaftJournalException? Refusal { get; init; }

        public override void Prepare(ServerId server)
        {
            PreparedFor.Add(server);
            if (Refusal is not null)
            {
                throw Refusal;
            }
        }
    }

    private sealed class Sum() : StateMachine<long, long, string>(0)
    {
        public override (long, object?) Apply(long sum, long amount) => (sum + amount, sum + amount);

        public override object? Query(long sum, string query) => sum;
    }
}
