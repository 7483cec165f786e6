using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using AkkaRaft.Core.Log;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Applying;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Tests.Server.Health;

/// <summary>Changes that give the same results must halt nobody, neither in a rolling deployment nor in a replay.</summary>
[Trait("Lane", "ci")]
public sealed class InnocentChangeTests() : RaftTestKit(stateMachine: () => new Tally<Before>(new Before([])), snapshots: true)
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private interface ICounts<out TSelf>
    {
        TSelf With(string name);
    }

    private RaftClient Client => field ??= CreateClient();

    [Fact]
    public Task New_members_with_defaults_in_the_constructor() => AssertHaltsNobody(() => new Tally<WithParameters>(new([])));

    [Fact]
    public Task New_members_with_initializers() => AssertHaltsNobody(() => new Tally<WithInitializers>(new([])));

    [Fact]
    public Task A_version_that_is_activated_meanwhile() => AssertHaltsNobody(() => new Tally<WithParameters>(new([]), latestVersion: 2));

    [Fact]
    public void A_member_that_differs_from_its_initializer_changes_the_digest()
    {
        WithInitializers[] states = [new([]), new([]) { Limit = 0 }, new([]) { Limit = 7 }, new([]) { IsOpen = false }];

        Assert.Distinct(states.Select(state => ValueDigest.Of(state, typeof(WithInitializers))));
    }

    [Fact]
    public void An_initializer_that_differs_between_processes_does_not_change_the_digest()
    {
        var today = new Stamped { Day = DateTime.UtcNow.Date, Id = Guid.Empty };

        Assert.Equal(ValueDigest.Of(new Unstamped(today.Day, today.Id), typeof(Unstamped)), ValueDigest.Of(today, typeof(Stamped)));
    }

    [Fact]
    public void Neither_the_culture_nor_the_zone_nor_the_order_of_a_hash_table_changes_the_digest()
    {
        var noon = new DateTimeOffset(2030, 3, 1, 12, 0, 0, TimeSpan.Zero);
        var one = new Mixed(new() { ["I"] = -1.5m, ["ä"] = 2 }, [-1, 2], noon, -0.25);
        var other = new Mixed(new() { ["ä"] = 2, ["I"] = -1.5m }, [2, -1], noon.ToOffset(TimeSpan.FromHours(9)), -0.25);
        var expected = ValueDigest.Of(one, typeof(Mixed));
        var odd = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        odd.NumberFormat.NumberDecimalSeparator = ",";
        odd.NumberFormat.NegativeSign = "−";
        var before = CultureInfo.CurrentCulture;

        CultureInfo.CurrentCulture = odd;
        var found = ValueDigest.Of(other, typeof(Mixed));
        CultureInfo.CurrentCulture = before;

        Assert.Equal(expected, found);
    }

    [Fact]
    public void A_new_member_in_a_snapshot_of_own_json_counts_only_once_it_is_set()
    {
        Assert.Equal(Of("""{"a":1}"""), Of("""{"b":0,"c":null,"a":1,"d":[],"e":"","f":false}"""));
        Assert.NotEqual(Of("""{"a":1}"""), Of("""{"a":1,"b":2}"""));

        static UInt128 Of(string json) => BytesDigest.Of(stream => stream.Write(Encoding.UTF8.GetBytes(json)));
    }

    /// <summary>It must hold before anything is serialized. A digest may come before the first snapshot.</summary>
    [Fact]
    public void The_metadata_of_a_state_is_built_once() =>
        Assert.Same(RaftJson.States.GetTypeInfo(typeof(Mixed)), RaftJson.States.GetTypeInfo(typeof(Mixed)));

    /// <summary>If this fails, servers of two versions of AkkaRaft would halt each other. Raise <c>StateDigests.Version</c>.</summary>
    [Fact]
    public async Task The_digest_of_a_state_changes_only_with_its_version()
    {
        await Await(Client.ProposeAsync(new Count("ann")));
        await Advance(Minute);

        var digest = Assert.Single(Journal(Servers[0]).Entries.Select(entry => entry.Payload).OfType<DigestEntry>());
        Assert.Equal((1, "3419d56a5d6af8b40278cbce3eb79a33"), (digest.Version, digest.Value));
    }

    private async Task AssertHaltsNobody(Func<IStateMachine> code)
    {
        await CountAndCompare();
        await Crash(Servers[0]);
        foreach (var server in Servers)
        {
            await Upgrade(server, code);
            await CountAndCompare();
        }

        foreach (var server in Servers)
        {
            await Crash(server);
        }

        await UpgradeAll(code);
        await CountAndCompare();
    }

    private async Task CountAndCompare()
    {
        var index = await Await(Client.ProposeAsync(new Count($"{Elapsed}")));
        await Advance(Minute);
        foreach (var server in Servers)
        {
            Assert.Empty(Status(server).Problems);
            Assert.Contains(Journal(server).Entries, entry => entry.Payload is DigestEntry digest && digest.Compared > index);
        }
    }

    [JsonDerivedType(typeof(Count), "count")]
    private abstract record TallyCommand;

    private sealed record Count(string Name) : TallyCommand;

    private sealed record Before(ImmutableHashSet<string> Names) : ICounts<Before>
    {
        public Before With(string name) => this with { Names = Names.Add(name) };
    }

    private sealed record WithParameters(ImmutableHashSet<string> Names, int Limit = 100, string? Note = null) : ICounts<WithParameters>
    {
        public WithParameters With(string name) => this with { Names = Names.Add(name) };
    }

    private sealed record WithInitializers(ImmutableHashSet<string> Names) : ICounts<WithInitializers>
    {
        public int Limit { get; init; } = 100;

        public bool IsOpen { get; init; } = true;

        public string Currency { get; init; } = "EUR";

        public DayOfWeek Day { get; init; }

        public DateTime Since { get; init; }

        public Guid Owner { get; init; }

        public ImmutableList<string> Tags { get; init; } = [];

        public WithInitializers With(string name) => this with { Names = Names.Add(name) };
    }

    private sealed record Stamped
    {
        public DateTime Day { get; init; } = DateTime.UtcNow.Date;

        public Guid Id { get; init; } = Guid.NewGuid();
    }

    private sealed record Unstamped(DateTime Day, Guid Id);

    private sealed record Mixed(Dictionary<string, decimal> Rates, HashSet<int> Ids, DateTimeOffset At, double Share);

    private sealed class Tally<TState>(TState initial, int latestVersion = 1) : StateMachine<TState, TallyCommand, LedgerQuery>(initial)
        where TState : ICounts<TState>
    {
        public override int LatestVersion => latestVersion;

        public override (TState, object?) Apply(TState state, TallyCommand command) => (state.With(((Count)command).Name), null);

        public override object? Query(TState state, LedgerQuery query) => 0m;
    }
}
