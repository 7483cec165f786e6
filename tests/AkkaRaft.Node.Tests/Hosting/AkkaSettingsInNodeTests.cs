using AkkaRaft.Data;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Hosting;

/// <summary>The column <see cref="AkkaSetting.Node"/> of <see cref="AkkaSettings"/>.</summary>
[Trait("Lane", "ci")]
public sealed class AkkaSettingsInNodeTests
{
    [Theory]
    [MemberData(nameof(AkkaSettings.Names), MemberType = typeof(AkkaSettings))]
    public async Task A_setting_works_or_is_refused_with_its_key_and_its_line_in_the_included_file(string name)
    {
        await using var nodes = new LocalNodes(1);
        var row = AkkaSettings.Named(name).For(NodeJournal.SqlPlugin, nodes.Ports[0]);

        var running = nodes.Run(0, row.Hocon);

        if (row.Node is { } key)
        {
            var refusal = await Assert.ThrowsAsync<RaftConfigurationException>(() => running.WaitAsync(Eventually.Timeout));
            Assert.Contains($"{nodes.ExtraFileOf(0)}, line 1, ", refusal.Message);
            Assert.Contains($" {key} is ", refusal.Message);
            return;
        }

        await using var client = nodes.Connect();
        var writing = client.KeyValue.SetAsync("key", "value");

        // A node that fails ends the test at once, with its own exception.
        await await Task.WhenAny(running, writing);
        Assert.False((await writing).Existed);
    }
}
