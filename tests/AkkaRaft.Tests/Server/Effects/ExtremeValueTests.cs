using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using AkkaRaft.Tests.Wire;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>A value survives a restart, or it fails the command, the request or the setting that supplies it.</summary>
public sealed class ExtremeValueTests : AgendaKit
{
    [Fact]
    public async Task A_periodic_timer_with_the_longest_interval_survives_a_snapshot()
    {
        await Remind("never", TimeSpan.MaxValue, repeats: true);
        await CompactLogs();

        await RestartAll();

        Assert.True(await Await(Client.ProposeAsync(new Forget("never"))));
    }

    [Fact]
    public async Task A_client_refuses_a_position_that_cannot_be_stored()
    {
        var failure = await Assert.ThrowsAsync<AdministrationRejectedException>(() => Await(Client.SkipEventAsync("mail", long.MaxValue)));

        Assert.Contains($"must be from 0 to {ProtoReader.MaxNumber}", failure.Message);
    }

    [Fact]
    public async Task A_leader_refuses_values_from_its_own_process_that_cannot_be_stored()
    {
        await Announce("before");
        var leader = await AwaitLeader();
        var last = Status(leader).LastLogIndex;
        ClientRequest[] requests =
        [
            new ProposeRequest(new HandlerChange("mail", HandlerAction.Skip, long.MaxValue)),
            new ProposeRequest(new HandlerChange("\ud800", HandlerAction.Register)),
            new ProposeRequest(new OpenSession(TimeSpan.MaxValue)),
            new ProposeRequest(new OpenSession(Timeout.InfiniteTimeSpan)),
            new ChangeMembersRequest([new UpdateMember(leader, new string('x', RequestRanges.MaxAddressLength + 1))]),
        ];

        foreach (var request in requests)
        {
            RaftOf(leader).Tell(new ClientMessage(request), TestActor);
            await Await(() => HasMessages, "an answer");

            var answer = Assert.IsType<FailureAnswer>(Assert.Single((await ExpectMsgAsync<Answers>()).Items));
            Assert.Equal(RequestRanges.WhyNotStorable(request), answer.Failure.Detail);
        }

        Assert.Equal(last, Status(leader).LastLogIndex);
        var longest = new UpdateMember(leader, new string('x', RequestRanges.MaxAddressLength));
        Assert.Null(RequestRanges.WhyNotStorable(new ChangeMembersRequest([longest])));
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(-TimeSpan.TicksPerMillisecond)]
    public void A_session_timeout_from_code_has_the_range_of_the_setting(long ticks)
    {
        var failure = Assert.Throws<RaftConfigurationException>(
            () => CreateClient(settings => settings with { SessionTimeout = TimeSpan.FromTicks(ticks) }));

        Assert.Equal(nameof(RaftClientSettings.SessionTimeout), failure.Key);
    }

    [Fact]
    public void A_cluster_id_from_code_must_be_valid_Unicode()
    {
        var failure = Assert.Throws<RaftConfigurationException>(
            () => Raft.Start(Sys, () => new Agenda(), StoredValues.Settings with { ClusterId = "\ud800" }));

        Assert.Equal(nameof(RaftSettings.ClusterId), failure.Key);
    }
}
