using Akka.Actor;
using Xunit.Sdk;

namespace AkkaRaft.TestKit.Xunit.Tests;

/// <summary>The kit in a project on xunit v3, which would not compile if a package brought xunit v2 along.</summary>
public sealed class RaftTestKitTests(ITestOutputHelper output) : RaftTestKit(output: output)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_leader_that_is_cut_off_loses_its_uncommitted_entry()
    {
        var leader = await AwaitLeader();
        Network.Isolate(leader);
        Propose(leader, "lost");
        await AwaitAnswer(Propose(await AwaitLeader(except: leader), "written"));

        Network.Heal();
        await AwaitConvergence();

        Assert.Equal(["written"], Applied(leader).Select(applied => applied.Command));
    }

    [Fact]
    public async Task The_test_actor_is_the_implicit_sender_after_a_wait()
    {
        var leader = await AwaitLeader();

        RaftOf(leader).Tell(new Raft.Propose("hello"));

        Assert.Equal("hello", (await ExpectMsgAsync<Raft.Committed>(cancellationToken: Cancellation)).Result);
    }

    [Fact]
    public void A_probe_fails_with_an_assertion_of_xunit_v3()
    {
        var probe = CreateTestProbe();
        probe.Ref.Tell("text");

        Assert.ThrowsAny<XunitException>(() => probe.ExpectMsg<int>(cancellationToken: Cancellation));
    }

    [Fact]
    public async Task The_log_goes_to_the_output_of_the_test()
    {
        Sys.Log.Log(Akka.Event.LogLevel.WarningLevel, null, "a line for the output");

        var written = TestContext.Current.TestOutputHelper!;
        await AwaitConditionAsync(() => Task.FromResult(written.Output.Contains("a line for")), cancellationToken: Cancellation);
    }

    [Fact]
    public void No_assembly_of_xunit_v2_is_deployed() => Assert.Empty(Directory.GetFiles(AppContext.BaseDirectory, "xunit.core.dll"));
}
