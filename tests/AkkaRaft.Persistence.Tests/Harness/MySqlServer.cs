using System.Diagnostics;
using AkkaRaft.Testing;
using MySqlConnector;

namespace AkkaRaft.Persistence.Tests.Harness;

/// <summary>A private MySQL on a free loopback port, for all tests of a class. It starts when the first one needs a database.</summary>
/// <remarks>The mysqld on the PATH may be MariaDB, on which Akka.Persistence.Sql cannot create its tables.</remarks>
public sealed class MySqlServer : IDisposable
{
    private static readonly string Program = Path.Combine(Checkout.Root, "artifacts/tools/mysqld");

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Free(1)[0];
    private RunningProgram? _server;

    /// <summary>If <c>AKKARAFT_TEST_ALL</c> is set, as in CI, this is null, so that the tests run and fail.</summary>
    public static string? WhySkipped => File.Exists(Program) || Environment.GetEnvironmentVariable("AKKARAFT_TEST_ALL") is { Length: > 0 }
        ? null
        : "MySQL is not installed (.ci/install mysql).";

    /// <summary>The plugin creates its tables with variables.</summary>
    private string ConnectionString => $"Server=127.0.0.1;Port={_port};User ID=root;Allow User Variables=true";

    /// <summary>Runs statements in the database of a connection string.</summary>
    public static async Task ExecuteAsync(string database, string statements)
    {
        await using var connection = new MySqlConnection(database);
        await connection.OpenAsync();
        await using var command = new MySqlCommand(statements, connection);
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>Creates an empty database, and returns a connection string that both drivers take.</summary>
    public async Task<string> CreateDatabaseAsync()
    {
        _server ??= await StartAsync();
        await _server.PrintsAsync("ready for connections");
        var name = $"app_{Events.NewId()}";
        await ExecuteAsync(ConnectionString, $"CREATE DATABASE {name}");
        return $"{ConnectionString};Database={name}";
    }

    public void Dispose()
    {
        _server?.Dispose();
        _folder.Dispose();
    }

    private async Task<RunningProgram> StartAsync()
    {
        string[] options = ["--no-defaults", $"--user={Environment.UserName}", $"--datadir={_folder.Path}"];
        var setup = await FinishedProgram.RunAsync(new ProcessStartInfo(Program, [.. options, "--initialize-insecure"]));
        Assert.True(setup.ExitCode == 0, setup.Error);

        // The X Plugin would listen on all addresses.
        return new RunningProgram(
            _folder.Path, [Program, .. options, "--socket=socket", "--bind-address=127.0.0.1", $"--port={_port}", "--mysqlx=off"]);
    }
}

/// <summary>A theory that is skipped if MySQL is not installed.</summary>
public sealed class MySqlTheoryAttribute : TheoryAttribute
{
    public MySqlTheoryAttribute() => Skip = MySqlServer.WhySkipped;
}
