using System.Collections.Immutable;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.StateMachines;
using AkkaRaft.TestKit;
using AkkaRaft.Wire;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Tests.Server.Applying;

/// <summary>A card is issued with a limit of 100, which is also its default. Then a build comes whose default is 5000.</summary>
public sealed class ChangedDefaultTests() : RaftTestKit(stateMachine: () => new Cards(), joining: 1, snapshots: true)
{
    private const string Refusal = "The default value of RaisedCard.Limit is 5000, but it was 100 when this cluster stored its data";

    private RaftClient Client => field ??= CreateClient();

    private IEnumerable<ServerId> Members => Servers.Take(3);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_build_is_refused_and_the_former_one_still_finds_100(bool fromSnapshot)
    {
        await Issue();
        await (fromSnapshot ? Stop(Servers[0]) : Crash(Servers[0]));

        await Upgrade(Servers[0], () => new RaisedCards());

        var refusal = await Assert.ThrowsAsync<RaftConfigurationException>(() => Raft.WhenStarted(RaftOf(Servers[0])));
        Assert.StartsWith(Refusal, refusal.Message);
        await Upgrade(Servers[0], () => new Cards());
        Assert.Equal(100, await LimitOn(Servers[0]));
    }

    [Fact]
    public async Task A_new_member_with_that_build_stops_before_it_reads_a_card()
    {
        await Issue();
        var newcomer = Servers[3];
        await Upgrade(newcomer, () => new RaisedCards());

        ChangeMembers(await AwaitLeader(), new AddMember(newcomer, AddressOf(newcomer), Incarnation: 0, AsLearner: true));

        await Await(() => Status(newcomer).DownReason is not null, "the newcomer to stop");
        Assert.Contains(Refusal, Status(newcomer).DownReason);
        Assert.Empty(Applied(newcomer));
    }

    [Fact]
    public async Task A_rolling_upgrade_may_add_a_member_rename_the_class_and_go_back()
    {
        await Issue();
        Func<IStateMachine>[] builds = [() => new GrownCards(), () => new Cards()];

        foreach (var (build, server) in builds.SelectMany(build => Members.Select(server => (build, server))))
        {
            await Upgrade(server, build);
            await Await(Client.ProposeAsync(new IssueGrown(new GrownCard("bob"))));
            Assert.Equal(100, await LimitOn(server));
            Assert.DoesNotContain(Status(server).Problems, problem => problem.Kind == ProblemKind.Diverged);
        }
    }

    [Fact]
    public async Task A_client_with_the_other_default_is_rejected()
    {
        var command = new IssueRaised(new RaisedCard("ann", Limit: 5000));

        var rejected = await Assert.ThrowsAsync<ProposalRejectedException>(() => Await(Client.ProposeAsync(command)));

        Assert.Contains("Card.Limit has the default value 100 where it is read, but 5000 in the program that wrote it", rejected.Message);
    }

    [Fact]
    public async Task The_log_has_the_default_values_once_and_not_with_each_command()
    {
        await Issue();

        var payloads = Journal(await AwaitLeader()).Entries.Select(entry => entry.Payload).ToList();

        Assert.Contains("\"command issue:.Card.Limit\":\"100\"", payloads.OfType<Core.Log.NoOp>().First().Defaults);
        Assert.Null(payloads.OfType<Core.Log.SessionCommand>().Single().Command.Defaults);
    }

    [Fact]
    public void A_result_has_the_value_and_an_event_is_refused_by_a_reader_with_the_other_default()
    {
        var codec = new PayloadCodec(Sys, allowJson: false);
        var result = codec.EncodeResult(new Card("ann"), request: null);
        var published = new Core.Replicated.StoredEvent(1, new LogIndex(1), default, 0, codec.Encode(new IssueCard(new Card("ann"))));

        Assert.Equal(new RaisedCard("ann", 100), codec.Decode(result, typeof(RaisedCard)));
        Assert.Equal(100, new EventReader<IssueGrown>(codec).Read(published)!.Event.Card.Limit);
        Assert.Throws<SerializationException>(() => new EventReader<IssueRaised>(codec).Read(published));
    }

    [Fact]
    public void A_table_is_checked_at_the_start_or_else_at_its_first_use()
    {
        var former = new StoredDefaults(new WithTable<Card>());
        former.RequireOf(new Table<int, Card>("elsewhere"));
        var changed = new StoredDefaults(new EchoStateMachine());
        changed.RequireOfSnapshot(former.Capture());

        Assert.Throws<RaftConfigurationException>(() => new StoredDefaults(new WithTable<RaisedCard>()).RequireOfLeader(former.OfBuild));
        Assert.Throws<RaftConfigurationException>(() => changed.RequireOf(new Table<int, RaisedCard>("elsewhere")));
        changed.RequireOf(new Table<int, RaisedCard>("new"));
    }

    [Fact]
    public void A_refused_build_that_has_led_for_a_moment_does_not_stop_the_others()
    {
        var good = new StoredDefaults(new Cards());
        good.RequireOfLeader(good.OfBuild);

        good.RequireOfLeader(new StoredDefaults(new RaisedCards()).OfBuild);

        Assert.Equal(good.OfBuild, good.Capture());
    }

    [Theory]
    [InlineData(typeof(InitializedCard), "5000")]
    [InlineData(typeof(WiderCard), "100")]
    [InlineData(typeof(StrictCard), null)]
    public void What_counts_is_the_value_that_a_missing_member_gets(Type card, string? limit) =>
        Assert.Equal(limit, DefaultValues.At(card, ".Limit")?.Value);

    [Fact]
    public void A_list_that_would_not_fit_into_a_frame_is_refused()
    {
        var many = Enumerable.Range(0, 5000).Select(number => new ListedDefault($".Member{number}", "0"));

        Assert.Contains("default values", Assert.Throws<SerializationException>(() => DefaultValues.Write(many)).Message);
        Assert.InRange(DefaultValues.Write(many.Select(each => each with { IsRepeated = true }))!.Length, 1, DefaultValues.MaxLength);
    }

    [Fact]
    public void A_type_that_was_used_twice_cannot_be_split_into_one_with_another_default()
    {
        var former = new StoredDefaults(new WithTable<Pair<Card>>()).OfBuild;

        Assert.Throws<RaftConfigurationException>(() => new StoredDefaults(new WithTable<Pair<RaisedCard>>()).RequireOfLeader(former));
        new StoredDefaults(new WithTable<Pair<GrownCard>>()).RequireOfLeader(former);
    }

    [Fact]
    public void A_default_cannot_be_removed()
    {
        var former = new StoredDefaults(new WithTable<Card>()).OfBuild;
        var strict = new StoredDefaults(new WithTable<StrictCard>());

        var refusal = Assert.Throws<RaftConfigurationException>(() => strict.RequireOfLeader(former));

        Assert.StartsWith("The default value of StrictCard.Limit is gone, but it was 100", refusal.Message);
    }

    private async Task Issue()
    {
        await Await(Client.ProposeAsync(new IssueCard(new Card("ann", Limit: 100))));
        await Advance(TimeSpan.FromSeconds(1));
    }

    private Task<int> LimitOn(ServerId server) =>
        Await(Client.QueryAsync(new FirstLimit(), Consistency.LinearizableLocal, AddressOf(server)));

    private interface ICard
    {
        int Limit { get; }
    }

    private sealed record Card(string Owner, int Limit = 100) : ICard;

    private sealed record RaisedCard(string Owner, int Limit = 5000) : ICard;

    private sealed record GrownCard(string Owner, int Limit = 100, string Currency = "EUR") : ICard;

    private sealed record Pair<TSecond>(Card First, TSecond Second);

    private sealed record WiderCard(string Owner, long Limit = 100);

    private sealed record StrictCard(string Owner, int Limit);

    private sealed record InitializedCard(string Owner)
    {
        public int Limit { get; init; } = 5000;
    }

#pragma warning disable CA1852 // A type that lists itself cannot be sealed.
    [JsonDerivedType(typeof(IssueCard), "issue")]
    private record IssueCard(Card Card);

    [JsonDerivedType(typeof(IssueRaised), "issue")]
    private record IssueRaised(RaisedCard Card);

    [JsonDerivedType(typeof(IssueGrown), "issue")]
    private record IssueGrown(GrownCard Card);

    [JsonDerivedType(typeof(FirstLimit), "limit")]
    private record FirstLimit : IReturns<int>;
#pragma warning restore CA1852

    private sealed class Cards() : Wallet<Card, IssueCard>(command => command.Card);

    private sealed class RaisedCards() : Wallet<RaisedCard, IssueRaised>(command => command.Card);

    private sealed class GrownCards() : Wallet<GrownCard, IssueGrown>(command => command.Card);

    private abstract class Wallet<TCard, TIssue>(Func<TIssue, TCard> cardOf) : StateMachine<ImmutableList<TCard>, TIssue, FirstLimit>([])
        where TCard : ICard
    {
        public override (ImmutableList<TCard> State, object? Result) Apply(ImmutableList<TCard> state, TIssue command) =>
            (state.Add(cardOf(command)), null);

        public override object? Query(ImmutableList<TCard> state, FirstLimit query) => state[0].Limit;
    }

    private sealed class WithTable<TCard>() : StateMachine<int, string, string>(0)
        where TCard : notnull
    {
        private static readonly Table<int, TCard> Issued = new("cards");

        public override (int State, object? Result) Apply(int state, string command) => (state, null);

        public override object? Query(int state, string query) => Open(Issued).Get(1);
    }
}
