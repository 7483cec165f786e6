using Akka.Hosting;
using Akka.Persistence.Sql.Config;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Settings;
using AkkaRaft.Testing;
using LinqToDB;

namespace AkkaRaft.EndToEnd.Journals;

/// <summary>A host's default journal is Akka.Persistence.Sql, and its HOCON gives the server only a data directory.</summary>
public sealed class ApplicationJournalTests
{
    [Fact]
    [Trait("Lane", "nightly-hosts")]
    public async Task The_server_and_the_application_both_work_on_SQLite()
    {
        using var folder = new TemporaryFolder();
        await using var host = HostWith(Cart.JournalOn(SqliteFile.Provider, $"Data Source={Path.Combine(folder.Path, "app.db")}"));

        await AssertBothWorkAsync(host);

        Assert.True(File.Exists(SqliteFile.PathIn(host.Directory)));
    }

    [Fact]
    [Trait("Lane", "nightly-hosts")]
    public async Task The_server_and_the_application_both_work_if_code_selects_the_applications_database()
    {
        using var folder = new TemporaryFolder();
        var options = new DataOptions().UseConnectionString(SqliteFile.Provider, $"Data Source={Path.Combine(folder.Path, "app.db")}");
        await using var host = HostWith(Cart.JournalOn(provider: "", connectionString: ""));
        host.After = akka => akka.AddSetup(new DataOptionsSetup(options));

        await AssertBothWorkAsync(host);
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    public async Task The_server_and_the_application_both_work_on_PostgreSQL()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var host = HostWith(Cart.JournalOn("PostgreSQL.15", $"{server.ConnectionString};Database=postgres"));

        await AssertBothWorkAsync(host);
    }

    [FactWith(SystemPackage.PostgreSql)]
    [Trait("Lane", "nightly-postgresql")]
    public async Task A_default_journal_that_does_not_suit_the_server_is_refused_with_advice_that_leaves_it_alone()
    {
        await using var server = await PostgresServer.StartNewAsync();
        var journal = Cart.JournalOn("PostgreSQL.15", $"{server.ConnectionString};Database=postgres");
        await using var host = HostWith($"{journal}\nakka.persistence.journal.sql.tag-write-mode = Csv");

        var advised = (await host.RefusalAsync()).Split('`')[1];
        var before = host.Before;
        host.Before = akka => before(akka.AddHocon(advised, HoconAddMode.Prepend));

        await AssertBothWorkAsync(host);
    }

    private static CountingHost HostWith(string journal)
    {
        var host = new CountingHost((_, _) => { });
        host.Before = akka =>
            akka.AddHocon($"{journal}\nakka-raft.data-directory = {HoconText.Quote(host.Directory)}", HoconAddMode.Prepend);
        return host;
    }

    private static async Task AssertBothWorkAsync(CountingHost host)
    {
        for (var start = 1; start <= 2; start++)
        {
            await host.StartAsync();
            Assert.Equal(start, await host.AddAsync(1));
            Assert.Equal(start, await Cart.AddAsync(host.System, 1));
        }
    }
}
