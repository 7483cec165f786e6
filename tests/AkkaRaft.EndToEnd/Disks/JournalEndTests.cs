using AkkaRaft.Node.Data;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Disks;

/// <summary>Journals with damage that a replay does not notice: it just ends early, or finds nothing.</summary>
[Trait("Lane", "nightly-damaged-files")]
public sealed class JournalEndTests(NodeData data) : IClassFixture<NodeData>
{
    private const string Last = "(SELECT max(sequence_number) FROM journal)";
    private const string First = "(SELECT min(sequence_number) FROM journal WHERE NOT deleted)";

    [Fact]
    public async Task An_intact_journal_is_accepted_and_has_no_errors()
    {
        Assert.Empty((await DataDirectoryInspection.OfAsync(data.Killed)).Errors);
        Assert.Empty((await DataDirectoryInspection.OfAsync(data.Settled)).Errors);
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Killed, folder.Path);
        data.StartOn(folder.Path);
    }

    [Theory]
    [InlineData("is marked as deleted", $"UPDATE journal SET deleted = 1 WHERE sequence_number = {Last}")]
    [InlineData("deleted", $"UPDATE journal SET deleted = 16 WHERE sequence_number = {Last}")]
    [InlineData("rows were written", $"DELETE FROM journal WHERE sequence_number = {Last}")]
    [InlineData("rows were written", $"DELETE FROM journal WHERE sequence_number > {Last} - 3")]
    [InlineData("'node9'", $"UPDATE journal SET persistence_id = 'node9' WHERE sequence_number = {Last}")]
    public async Task A_journal_that_lost_its_end_is_refused_at_the_first_start_and_inspect_finds_it(string word, string damage)
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Settled, folder.Path);
        NodeData.Execute(folder.Path, damage);

        var errors = (await DataDirectoryInspection.OfAsync(folder.Path)).Errors;
        Assert.Contains(errors, error => error.Contains(word, StringComparison.Ordinal));
        var refusal = Assert.Throws<DataDamagedException>(() => data.StartOn(folder.Path));
        Assert.Contains(word, refusal.Message);
    }

    [Theory]
    [InlineData("missing", $"UPDATE journal SET sequence_number = sequence_number + 8 WHERE sequence_number = {Last}")]
    [InlineData("missing", $"UPDATE journal SET deleted = 1 WHERE sequence_number = {Last} - 2")]
    [InlineData("missing", $"UPDATE journal SET persistence_id = 'node9' WHERE sequence_number = {First} + 3")]
    [InlineData("missing", $"UPDATE journal SET sequence_number = sequence_number + 1000 WHERE sequence_number = {First} + 3")]
    public async Task Inspect_finds_what_a_replay_finds_as_a_gap(string word, string damage)
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Settled, folder.Path);
        Assert.Equal(1, NodeData.Execute(folder.Path, damage));

        var errors = (await DataDirectoryInspection.OfAsync(folder.Path)).Errors;
        Assert.Contains(errors, error => error.Contains(word, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_journal_of_another_server_is_refused_and_not_treated_as_damage()
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Killed, folder.Path);
        folder.File("identity.json", """{"Format":3,"Cluster":"end-to-end","Server":"node2","StateFormat":3}""");

        var errors = (await DataDirectoryInspection.OfAsync(folder.Path)).Errors;
        Assert.Contains(errors, error => error.Contains("'node1'", StringComparison.Ordinal));
        var refusal = Assert.Throws<RaftJournalException>(() => data.StartOn(folder.Path, serverId: "node2"));
        Assert.Contains("belongs to the server 'node1' of cluster 'end-to-end', not to 'node2'. Check connection-string", refusal.Message);
    }

    [Fact]
    public async Task Inspect_finds_a_name_that_contradicts_the_journal_and_the_snapshots()
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(data.Killed, folder.Path);
        folder.File("identity.json", """{"Format":3,"Cluster":"another","Server":"node1"}""");

        var errors = (await DataDirectoryInspection.OfAsync(folder.Path)).Errors;
        Assert.Contains(errors, error => error.Contains("'node1' of the cluster 'end-to-end'", StringComparison.Ordinal));
        Assert.Contains(errors, error => error.Contains(".snapshot: it belongs to the cluster 'end-to-end'", StringComparison.Ordinal));
    }
}
