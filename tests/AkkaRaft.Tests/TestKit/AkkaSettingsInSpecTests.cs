using AkkaRaft.Testing;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.TestKit;

/// <summary>The column <see cref="AkkaSetting.Spec"/> of <see cref="AkkaSettings"/>.</summary>
[Trait("Lane", "ci")]
public sealed class AkkaSettingsInSpecTests
{
    [Theory]
    [MemberData(nameof(AkkaSettings.Names), MemberType = typeof(AkkaSettings))]
    public async Task A_setting_works_or_is_refused_with_its_key(string name)
    {
        var row = AkkaSettings.Named(name).For("akka-raft-testkit.journal.node1", Ports.Free(1)[0]);

        var running = Task.Run(async () =>
        {
            using var spec = new Spec(row.Hocon);
            return await spec.CommitAsync("command");
        }).WaitAsync(Eventually.Timeout);

        if (row.Spec is { } key)
        {
            Assert.StartsWith($"{key} is ", (await Assert.ThrowsAsync<RaftConfigurationException>(() => running)).Message);
            return;
        }

        Assert.Equal("command", await running);
    }

    private sealed class Spec(string config) : RaftTestKit(config: config)
    {
        public async Task<string> CommitAsync(string command)
        {
            await AwaitLeader();
            return (await Await(CreateClient().ProposeAsync<string>(command))).Result;
        }
    }
}
