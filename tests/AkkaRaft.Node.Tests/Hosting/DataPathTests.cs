using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Hosting;

/// <summary>The path of a data directory never becomes a part of a connection string's syntax.</summary>
[Trait("Lane", "ci")]
public sealed class DataPathTests
{
    [Theory]
    [InlineData("a;b")]
    [InlineData("it's;Mode=Memory; é")]
    public async Task A_node_keeps_its_data_in_a_directory_with_a_semicolon(string name)
    {
        using var folder = new TemporaryFolder();
        var directory = Path.Combine(folder.Path, name);
        await using var nodes = new LocalNodes(1);
        await using var connection = nodes.Connect();

        _ = nodes.Run(0, $"akka-raft.data-directory = {HoconText.Quote(directory)}");
        await connection.KeyValue.SetAsync("colour", "blue");

        Assert.Equal([directory], Directory.GetFileSystemEntries(folder.Path));
        Assert.True(File.Exists(Path.Combine(directory, "raft.db")));
    }

    [Fact]
    public async Task The_advice_for_a_semicolon_in_an_own_connection_string_works()
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(Directory.CreateDirectory(Path.Combine(folder.Path, "a;b")).FullName, "own.db");
        await using var nodes = new LocalNodes(1);
        await using var connection = nodes.Connect();

        var refusal = await Assert.ThrowsAsync<RaftConfigurationException>(() => nodes.Run(0, SettingFor(file)));
        Assert.Contains("enclose the path in single quotes", refusal.Message);

        _ = nodes.Run(0, SettingFor($"'{file}'"));
        await connection.KeyValue.SetAsync("colour", "blue");

        Assert.True(File.Exists(file));

        static string SettingFor(string source) =>
            $"akka.persistence.journal.sql.connection-string = {HoconText.Quote($"Data Source={source};Default Timeout=8")}";
    }
}
