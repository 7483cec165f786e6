using AkkaRaft.Journal.Sqlite;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace AkkaRaft.Tests.Journal;

/// <summary>A prepared statement must do what Microsoft.Data.Sqlite would do, or leave the command to it.</summary>
public sealed class PreparedStatementsTests : IDisposable
{
    private const string Insert = "INSERT INTO items VALUES (@value)";

    private readonly PreparedStatements _prepared = new();
    private readonly SqliteConnection _connection = Open();

    public static TheoryData<object> PluginValues => [new byte[] { 0, 1 }, Array.Empty<byte>(), "a\0é", "", long.MinValue, -1, true, false];

    [Theory]
    [MemberData(nameof(PluginValues))]
    public void A_value_is_stored_as_without_preparation(object value)
    {
        using var command = CommandOf(_connection, Insert, value);

        command.ExecuteNonQuery();
        Assert.NotNull(_prepared.TryExecute(command));

        Assert.Equal(2L, Scalar("SELECT count(*) FROM items"));
        Assert.Equal(1L, Scalar("SELECT count(DISTINCT typeof(value) || hex(value)) FROM items"));
    }

    [Theory]
    [InlineData(Insert, 1.5)]
    [InlineData("INSERT INTO items VALUES (@other)", 1)]
    [InlineData("INSERT INTO items VALUES (@value), (@other)", 1)]
    public void A_command_whose_parameters_cannot_be_bound_does_not_run(string text, object value)
    {
        Assert.Null(TryExecute(_connection, text, value));
        Assert.Equal(0L, Scalar("SELECT count(*) FROM items"));
    }

    [Fact]
    public void A_failure_has_its_cause_and_the_statement_runs_again()
    {
        Scalar("CREATE UNIQUE INDEX once ON items (value)");
        TryExecute(_connection, Insert, 1);

        var failure = Assert.Throws<SqliteException>(() => TryExecute(_connection, Insert, 1));
        TryExecute(_connection, Insert, 2);

        Assert.Equal(raw.SQLITE_CONSTRAINT_UNIQUE, failure.SqliteExtendedErrorCode);
        Assert.Equal(3L, Scalar("SELECT sum(value) FROM items"));
    }

    [Fact]
    public void A_query_that_has_returned_a_row_holds_no_lock()
    {
        Scalar("INSERT INTO items VALUES (7), (8)");

        Assert.Equal(7, TryExecute(_connection, "SELECT value FROM items WHERE value > @value", 0));

        Assert.Equal(0, raw.sqlite3_stmt_busy(Assert.Single(StatementsOf(_connection.Handle!))));
    }

    [Fact]
    public void Statements_beyond_the_limit_do_not_run_until_a_closed_connection_makes_room()
    {
        using var other = Open();
        for (var number = 0; number < PreparedStatements.MaxStatements; number++)
        {
            Assert.Equal(number, TryExecute(other, $"SELECT @value + {number}", 0));
        }

        var statements = StatementsOf(other.Handle!);
        Assert.Null(TryExecute(_connection, Insert, 1));

        other.Close();

        Assert.NotNull(TryExecute(_connection, Insert, 1));
        Assert.All(statements, statement => Assert.True(statement.IsClosed));
    }

    public void Dispose()
    {
        _prepared.Clear();
        _connection.Dispose();
    }

    internal static List<sqlite3_stmt> StatementsOf(sqlite3 handle)
    {
        List<sqlite3_stmt> statements = [];
        while (raw.sqlite3_next_stmt(handle, statements.LastOrDefault()) is { } next)
        {
            statements.Add(next);
        }

        return statements;
    }

    private static SqliteConnection Open()
    {
        var connection = new SqliteConnection("Data Source=:memory:");
        connection.Open();
        connection.Handle!.enable_sqlite3_next_stmt(true);
        SqliteFile.Scalar(connection, "CREATE TABLE items (value)");
        return connection;
    }

    private static SqliteCommand CommandOf(SqliteConnection connection, string text, object value) =>
        new(text, connection) { Parameters = { new SqliteParameter("@value", value) } };

    private long? TryExecute(SqliteConnection connection, string text, object value)
    {
        using var command = CommandOf(connection, text, value);
        return _prepared.TryExecute(command);
    }

    private object? Scalar(string statement) => SqliteFile.Scalar(_connection, statement);
}
