using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.StateMachines;
using AkkaRaft.TestKit;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>The limits on commands, and on their timers and events. The sizes are those of the serialized values.</summary>
[Trait("Lane", "ci")]
public sealed class ContextLimitTests() : RaftTestKit(servers: 1, stateMachine: () => new Producer())
{
    private const int EventBytes = 64 * 1024;

    /// <summary>With 64 bytes more for each event, 256 of this size are exactly 16 MiB.</summary>
    private const int ShareBytes = EventBytes - 64;

    public static TheoryData<Produce, Produce, string> Limits => new()
    {
        { new(Timers: 1, NameBytes: 4096), new(Timers: 1, NameBytes: 4097), "name has 4097 bytes, and the limit is 4096" },
        { new(Timers: 1, Bytes: 4 << 20), new(Timers: 1, Bytes: (4 << 20) + 1), "the limit is 4194304" },
        { new(Events: 256, Bytes: ShareBytes), new(Events: 256, Bytes: ShareBytes + 1), "16 MiB of events and timers" },
        { new(Timers: 128, Events: 128, Bytes: ShareBytes - 4), new(Timers: 129, Events: 128, Bytes: ShareBytes - 4), "16 MiB" },
    };

    [Theory]
    [MemberData(nameof(Limits), DisableDiscoveryEnumeration = true)]
    public async Task A_command_beyond_a_limit_fails_and_adds_nothing(Produce atLimit, Produce beyond, string error)
    {
        var client = CreateClient();

        var failure = await Assert.ThrowsAsync<CommandFailedException>(() => Await(client.ProposeAsync(beyond)));
        Assert.Contains(error, failure.ExceptionMessage);
        Assert.Equal((0, 0), EffectsOf(Status(Servers[0])));

        await Await(client.ProposeAsync(atLimit));
        await Await(() => EffectsOf(Status(Servers[0])) == (atLimit.Timers, atLimit.Events), "its timers and events");
    }

    [Fact]
    public async Task An_event_can_have_exactly_its_limit()
    {
        var client = CreateClient();

        await Await(client.ProposeAsync(new Produce(Events: 1, Bytes: EventBytes)));

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(client.ProposeAsync(new Produce(Events: 1, Bytes: EventBytes + 1))));
    }

    [Fact]
    public void Commands_and_results_are_limited_in_depth()
    {
        var codec = new PayloadCodec(Sys, allowJson: false);

        codec.Encode(Nest.OfDepth(64));
        codec.EncodeResult(Nest.OfDepth(64), request: null);

        Assert.Throws<SerializationException>(() => codec.Encode(Nest.OfDepth(65)));
        Assert.Throws<SerializationException>(() => codec.EncodeResult(Nest.OfDepth(65), request: null));
    }

    [Theory]
    [MemberData(nameof(Limits), DisableDiscoveryEnumeration = true)]
    public void An_entry_of_an_earlier_format_has_no_limit(Produce atLimit, Produce beyond, string error)
    {
        Assert.Null(FailureOf(beyond, ClusterFormat.Base));
        Assert.Null(FailureOf(atLimit, ClusterFormat.CommandLimits));
        Assert.Contains(error, FailureOf(beyond, ClusterFormat.CommandLimits));
    }

    [Fact]
    public void A_migration_may_add_more_than_a_command()
    {
        using var user = StateMachineOf(ClusterFormat.Latest, out _);

        var failure = user.State.TryApply(new LogEntry(new LogIndex(1), new Term(1), new ActivateVersion(2)), request: null, out _);

        Assert.Null(failure);
        Assert.Equal(Producer.OfMigration.Events, user.State.Context.Events.Last);
    }

    private static (long Timers, long Events) EffectsOf(RaftStatus status) => (status.PendingTimers, status.LastEventPosition);

    private string? FailureOf(Produce command, int format)
    {
        using var user = StateMachineOf(format, out var factory);
        var entry = new LogEntry(new LogIndex(1), new Term(1), factory.EncodeOwn(command, isEarly: false));
        return user.State.TryApply(entry, request: null, out _)?.Error;
    }

    private UserStateMachine StateMachineOf(int format, out StateMachineFactory factory)
    {
        factory = new StateMachineFactory(() => new Producer(latestVersion: 2), new PayloadCodec(Sys, allowJson: false));
        var settings = SpecConfiguration.SettingsOf(Sys.Settings.Config, Servers[0], joins: false);
        var user = new UserStateMachine(settings, factory, observer: null);
        user.State.Configuration = ClusterConfiguration.Empty with { Format = format };
        return user;
    }

    [JsonDerivedType(typeof(Produce), "produce"), JsonDerivedType(typeof(Filler), "filler"), JsonDerivedType(typeof(Nest), "nest")]
    public abstract record Work;

    public sealed record Produce(int Timers = 0, int Events = 0, int NameBytes = 4, int Bytes = 100) : Work;

    /// <summary>A timer's command, and an event.</summary>
    public sealed record Filler(string Text) : Work
    {
        public static Filler OfSize(int bytes) => new(new string('x', bytes - """{"Text":""}""".Length));
    }

    /// <summary>The members of the innermost record are a level too.</summary>
    public sealed record Nest(int Level, Nest? Inner) : Work
    {
        public static Nest OfDepth(int levels) => new(levels, levels == 2 ? null : OfDepth(levels - 1));
    }

    private sealed class Producer(int latestVersion = 1) : StateMachine<int, Work, Work>(0)
    {
        public static readonly Produce OfMigration = new(Events: 257, Bytes: ShareBytes);

        public override int LatestVersion => latestVersion;

        public override (int State, object? Result) Apply(int state, Work command)
        {
            var (timers, events, nameBytes, bytes) = (Produce)command;
            for (var timer = 0; timer < timers; timer++)
            {
                Timers.StartSingleTimer($"{timer}".PadLeft(nameBytes), Filler.OfSize(bytes), TimeSpan.FromDays(1));
            }

            for (var published = 0; published < events; published++)
            {
                Publish(Filler.OfSize(bytes));
            }

            return (state, null);
        }

        public override int Migrate(int state, int version) => Apply(state, OfMigration).State;

        public override object? Query(int state, Work query) => state;
    }
}
