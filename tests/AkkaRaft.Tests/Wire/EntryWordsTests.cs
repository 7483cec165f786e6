using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Wire;

/// <summary>The words, the time and the outcome that a reader of the log gets for an entry.</summary>
public sealed class EntryWordsTests : IDisposable
{
    private static readonly DateTime Noon = new(2030, 1, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly Command AnyCommand = new(1, "", default);

    private readonly ActorSystem _system = ActorSystem.Create("entry-words-spec", Raft.DefaultConfig);

    private PayloadCodec Codec => new(_system, allowJson: false);

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Fact]
    public void Each_kind_of_AkkaRafts_own_entries_has_words()
    {
        EntryPayload[] samples =
        [
            NoOp.Instance, new ConfigurationChange(ClusterConfiguration.Of(new ServerId("a"))), new OpenSession(default),
            new CloseSession(default), FireTimer.Instance, new SkipEntry(default), new CommandsLost(default, default),
            new ActivateVersion(2), CompareStates.Instance, new DigestEntry(default, 1, "ab"), Resync.Instance,
            HoldChange.Hold, HoldChange.Release, new ExpireEvents(default, 1),
            .. Enum.GetValues<TimedPart>().Select(part => new TimeEntry(part, default)),
            .. Enum.GetValues<HandlerAction>().Select(action => new HandlerChange("mail", action)),
        ];
        var kinds = typeof(EntryPayload).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(EntryPayload)))
            .Except([typeof(Command), typeof(SessionCommand), typeof(SkippedPayload)]);

        Assert.Empty(kinds.Except(samples.Select(sample => sample.GetType())));
        Assert.All(samples, sample => Assert.Matches(@"^[a-z-]+: [a-z]+ [^{]+$", LineOf(sample)));
    }

    [Fact]
    public void A_change_of_the_members_names_who_votes()
    {
        ServerId[] ids = [new("a"), new("b"), new("c")];

        Assert.Equal(
            "members: the voters are changing from a to a, b; the log also goes to c, without a vote",
            LineOf(new ConfigurationChange(new ClusterConfiguration(ids[..2], ids[..1], ids[2..], []))));
    }

    [Fact]
    public void An_error_cannot_forge_a_line() => Assert.Equal(
        @"skip: all servers skip entry 3, because its command failed: a\nb", LineOf(new SkipEntry(new LogIndex(3)) { Error = "a\nb" }));

    [Fact]
    public void A_users_command_is_cut_with_a_mark_only_if_it_is_long()
    {
        Assert.Equal("string \"short\"", LineOf(Codec.Encode("short")));
        Assert.EndsWith("xx… (cut)", LineOf(Codec.Encode(new string('x', EntryWords.MaxLength))));
    }

    [Fact]
    public void An_entry_from_a_server_that_sends_no_words_shows_its_content()
    {
        Assert.Equal("no-op", EntryWords.LineOf(new RaftLogEntry(default, default, "no-op", "", "{}")));
        Assert.Equal("""skip: {"entry":3}""", EntryWords.LineOf(new RaftLogEntry(default, default, "skip", "", """{"entry":3}""")));
    }

    [Fact]
    public void Only_a_command_of_the_same_leader_shares_the_time_of_an_earlier_entry()
    {
        LogEntry[] log =
        [
            Entry(NoOp.Instance) with { Time = Noon }, Entry(AnyCommand), Entry(CompareStates.Instance),
            Entry(AnyCommand) with { Time = Noon.AddHours(-1) }, Entry(AnyCommand) with { Term = new Term(3) },
        ];

        Assert.Equal([Noon.Ticks, Noon.Ticks, 0, Noon.AddHours(-1).Ticks, 0], log.Select(new BatchTime().TicksOf).ToList());
    }

    [Fact]
    public void An_outcome_that_is_forgotten_is_not_taken_from_a_later_entry()
    {
        var outcomes = new CommandOutcomes();
        var (first, later) = (new LogIndex(1), new LogIndex(1 + CommandOutcomes.Capacity));
        outcomes.Add(first, "refused");
        Assert.Equal("refused", outcomes.Find(first));

        outcomes.Add(later, "");

        Assert.Null(outcomes.Find(first));
        Assert.Equal("", outcomes.Find(later));
    }

    private static LogEntry Entry(EntryPayload payload) => new(new LogIndex(7), new Term(2), payload);

    private string LineOf(EntryPayload payload) => EntryWords.LineOf(Entry(payload), Codec);
}
