using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;
using Xunit;

namespace MessageDrops;

/// <summary>
/// A command may be committed although its client is told that the outcome is unknown. A <c>RaftClient</c> can send it again, because its
/// session lets the servers recognize it. To see a client without a session fail, run <c>CLIENT=naive dotnet test</c> in this folder.
/// </summary>
public sealed class RetrySpec() : RaftTestKit(stateMachine: () => new Counter())
{
    [Seeds(20)]
    public async Task A_command_is_applied_once()
    {
        await AwaitLeader();
        Network.Drop<AppendEntriesReply>(probability: 0.8);

        if (Environment.GetEnvironmentVariable("CLIENT") == "naive")
        {
            await RetryWithoutSession(new Add(1));
        }
        else
        {
            await Await(CreateClient(settings => settings with { Timeout = TimeSpan.FromSeconds(30) }).ProposeAsync(new Add(1)));
        }

        Assert.Single(Applied(await AwaitLeader()));
    }

    /// <summary>This is wrong: only a rejected command is safe to send again.</summary>
    private async Task RetryWithoutSession(Add command)
    {
        TestRequest request;
        do
        {
            request = Propose(await AwaitLeader(), command);
            await AwaitAnswer(request);
        }
        while (!request.Succeeded);
    }
}
