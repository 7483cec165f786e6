using System.Text;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Analyzers;
using AkkaRaft.TestKit;
using AkkaRaft.TestKit.Time;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Xunit.Sdk;

namespace AkkaRaft.Tidy;

/// <summary>Each wait of Akka's TestKit advances virtual time in a spec, or the analyzer refuses it.</summary>
public sealed class SpecWaitTests : RaftTestKit
{
    private static readonly TimeSpan Due = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Akka's waits, without the suffix Async. Each function waits for the message "tick", or for the end of the spec's clock actor. Where
    /// there is none, the analyzer refuses all forms of that wait.
    /// </summary>
    private static readonly Dictionary<string, Wait> Waits = new()
    {
        ["ExpectMsg"] = new(spec => spec.ExpectMsg("tick", Limit), (probe, _) => probe.ExpectMsg("tick", Limit)),
        ["ExpectNoMsg"] = new(
            spec => Assert.Throws<RaftTestException>(() => spec.ExpectNoMsg(Limit)),
            (probe, _) => Assert.Throws<RaftTestException>(() => probe.ExpectNoMsg(Limit))),
        ["ExpectTerminated"] = new(
            spec => spec.ExpectTerminated(spec.Clock, Limit), (probe, clock) => probe.ExpectTerminated(clock, Limit)),
        ["FishForMessage"] = new(
            spec => spec.FishForMessage(message => message is "tick", Limit),
            (probe, _) => probe.FishForMessage<string>(message => message is "tick", Limit)),
        ["ReceiveOne"] = new(
            spec => Assert.Equal("tick", spec.ReceiveOne(Limit)), (probe, _) => Assert.Equal("tick", probe.ReceiveOne(Limit))),
        ["ReceiveN"] = new(
            spec => Assert.Equal(["tick"], spec.ReceiveN(1, Limit)), (probe, _) => Assert.Equal(["tick"], probe.ReceiveN(1, Limit))),
        ["ReceiveWhile"] = new(
            spec => Assert.Equal(["tick"], spec.ReceiveWhile(Limit, message => message as string, msgs: 1)),
            (probe, _) => Assert.Equal(["tick"], probe.ReceiveWhile(message => message as string, Limit, msgs: 1))),
        ["AwaitAssert"] = new(spec => spec.AwaitAssert(() => Assert.True(spec.HasMessages), Limit)),
        ["AwaitCondition"] = new(spec => spec.AwaitCondition(() => spec.HasMessages, Limit)),
        ["Within"] = new(spec => spec.Within(Limit, () => spec.ExpectMsg("tick"))),
        ["AwaitConditionNoThrow"] = new(),
        ["InternalAwaitCondition"] = new(),
        ["ExpectMsgFrom"] = new(),
        ["ExpectMsgAnyOf"] = new(),
        ["ExpectMsgAllOf"] = new(),
        ["ExpectMsgAllOfMatchingPredicates"] = new(),
        ["FishUntilMessage"] = new(),
        ["WaitForRadioSilence"] = new(),
        ["PeekOne"] = new(),
        ["TryPeekOne"] = new(),
        ["TryReceiveOne"] = new(),

        // EventFilter, TestLatch, TestBarrier and the extensions of Task.
        ["Expect"] = new(),
        ["ExpectOne"] = new(),
        ["Ready"] = new(),
        ["Await"] = new(),
        ["AwaitWithTimeout"] = new(),
        ["WithTimeout"] = new(),
    };

    /// <summary>The other methods of these types. None of them waits for something that time could bring.</summary>
    private static readonly string[] NoWaits =
    [
        "ActorOf", "ActorOfAsTestActorRef", "ActorOfAsTestFSMRef", "ActorSelection", "ChildActorOf", "CountDown", "CreateEventFilter",
        "CreateTestActor", "CreateTestBarrier", "CreateTestLatch", "CreateTestProbe", "Dilated", "GetTimeoutOrDefault", "IgnoreMessages",
        "IgnoreNoMessages", "InitializeTest", "Mute", "Open", "RemainingOr", "RemainingOrDilated", "Reset", "SetAutoPilot", "Shutdown",
        "Unwatch", "Watch",
    ];

    public static TheoryData<string, bool> VirtualWaits
    {
        get
        {
            TheoryData<string, bool> rows = [];
            foreach (var (name, wait) in Waits.Where(row => row.Value.OnSpec is not null))
            {
                rows.Add(name, false);
                if (wait.OnProbe is not null)
                {
                    rows.Add(name, true);
                }
            }

            return rows;
        }
    }

    private IActorRef Clock => field ??= ActorOf(Props.Empty);

    [Theory]
    [MemberData(nameof(VirtualWaits))]
    public void A_wait_advances_virtual_time_until_its_message(string name, bool onProbe)
    {
        var probe = CreateTestProbe(Sys);
        if (name == nameof(ExpectTerminated))
        {
            Watch(Clock);
            probe.Watch(Clock);
            Sys.Scheduler.ScheduleTellOnce(Due, Clock, PoisonPill.Instance, TestActor);
        }
        else
        {
            Sys.Scheduler.ScheduleTellOnce(Due, onProbe ? probe : TestActor, "tick", TestActor);
        }

        if (onProbe)
        {
            Waits[name].OnProbe!(probe, Clock);
        }
        else
        {
            Waits[name].OnSpec!(this);
        }

        Assert.Equal(Due, Elapsed);
        Assert.Equal(Due, Now);
    }

    /// <summary>Calls each overload of each method. So a wait that a new version of Akka adds fails here, until it has a row.</summary>
    [Theory]
    [InlineData("Akka.TestKit.TestKitBase", "this")]
    [InlineData("Akka.TestKit.TestKitBase", "CreateTestProbe()")]
    [InlineData("Akka.TestKit.TestKitBase", "new Akka.TestKit.Xunit2.TestKit(Sys)")]
    [InlineData("Akka.TestKit.IEventFilterApplier", "EventFilter.Error()")]
    [InlineData("Akka.TestKit.TestLatch", "CreateTestLatch()")]
    [InlineData("Akka.TestKit.TestBarrier", "CreateTestBarrier(2)")]
    [InlineData("Akka.TestKit.Extensions.TaskExtensions", "Akka.TestKit.Extensions.TaskExtensions")]
    public async Task Each_form_of_each_wait_is_the_kits_own_or_is_refused(string type, string receiver)
    {
        var methods = Compiler.Compile().GetTypeByMetadataName(type)!.GetMembers().OfType<IMethodSymbol>()
            .Where(method => method.MethodKind == MethodKind.Ordinary && !NoWaits.Contains(NameOf(method)))
            .Where(method => method.DeclaredAccessibility == Accessibility.Public
                || (method.DeclaredAccessibility == Accessibility.Protected && receiver == "this"))
            .ToList();
        var compilation = Compile(string.Join('\n', methods.Select((method, number) => CallOf(method, receiver, number))));
        var refused = (await AnalyzeAsync(compilation)).Where(found => found.Id == "RAFT011").Select(found => found.Location.SourceSpan);

        var tree = compilation.SyntaxTrees.First();
        var calls = tree.GetRoot().DescendantNodes().OfType<InvocationExpressionSyntax>()
            .Where(call => call.Parent is ArrowExpressionClauseSyntax or AssignmentExpressionSyntax).ToList();
        Assert.NotEmpty(methods);
        Assert.Equal(methods.Count, calls.Count);
        foreach (var (method, call) in methods.Zip(calls))
        {
            var wait = Assert.Contains(NameOf(method), Waits);
            var isOwn = compilation.GetSemanticModel(tree).GetSymbolInfo(call).Symbol!.ContainingAssembly.Name == "AkkaRaft.TestKit";
            Assert.True(isOwn != refused.Contains(call.Span), $"{call} must be either the kit's own or refused.");
            Assert.True(!isOwn || (receiver == "this" ? wait.OnSpec : (Delegate?)wait.OnProbe) is not null, $"No row runs {call}.");
        }
    }

    [Theory]
    [InlineData("RAFT012", "void M() { Akka.TestKit.TestProbe probe = CreateTestProbe(); }")]
    [InlineData("RAFT012", "Akka.TestKit.TestProbe? Probe => CreateTestProbe(Sys);")]
    [InlineData("RAFT012", "void M() => Helper(this); static void Helper(Akka.TestKit.TestKitBase kit) { }")]
    [InlineData("RAFT012", "IEnumerable<Akka.TestKit.TestProbe> M() => Servers.Select(_ => CreateTestProbe()).ToList();")]
    [InlineData("RAFT012", "void M() => Helper(CreateTestProbe()); static void Helper<T>(T kit) where T : Akka.TestKit.TestKitBase { }")]
    [InlineData("RAFT011", "Task M(Task request) => request.WaitAsync(TimeSpan.MaxValue);")]
    [InlineData("RAFT011", "object M() => Akka.Actor.Inbox.Create(Sys).Receive();")]
    [InlineData("RAFT013", "void M() { EventFilter.Error().ExpectOneAsync(TimeSpan.Zero, () => Advance(TimeSpan.Zero)); }")]
    [InlineData("RAFT013", "void M(VirtualTimeProbe? probe) { probe?.ExpectMsgAsync<string>(); }")]
    [InlineData("RAFT013", "void M() { ExpectMsgAsync<string>().ConfigureAwait(false); }")]
    [InlineData("RAFT013", "Task M() => WithinAsync(TimeSpan.MaxValue, async () => ExpectMsgAsync<string>());")]
    [InlineData("RAFT013", "async Task M() => await Within(TimeSpan.MaxValue, () => ExpectMsgAsync<string>());")]
    [InlineData("RAFT011", "void M(Akka.TestKit.TestProbe probe) => probe.ExpectNoMsg();")]
    [InlineData("RAFT011", "void M() => base.ExpectMsgAllOf(TimeSpan.Zero, 1, 2);")]
    [InlineData("RAFT011", "class Helper { void M(VirtualTimeProbe probe) => probe.PeekOne(); }")]
    [InlineData("RAFT011", "Func<TimeSpan?, CancellationToken, object> M() => PeekOne;")]
    [InlineData("RAFT011", "void M() => CreateTestProbe().Within(TimeSpan.Zero, TimeSpan.MaxValue, () => { });")]
    [InlineData("RAFT011", "Task M() => Task.Delay(2000);")]
    [InlineData("RAFT011", "void M() => Thread.Sleep(2000);")]
    [InlineData("RAFT013", "void M() { AwaitLeader(); }")]
    [InlineData("RAFT013", "void M() { ExpectNoMsgAsync(); }")]
    [InlineData("RAFT013", "void M() { Within(TimeSpan.MaxValue, async () => await AwaitLeader()); }")]
    [InlineData("RAFT013", "void M() => AwaitAssert(async () => await AwaitLeader());")]
    public async Task A_way_around_virtual_time_is_an_error(string rule, string members)
    {
        var found = Assert.Single(await AnalyzeAsync(Compile(members)));

        Assert.Equal((rule, DiagnosticSeverity.Error), (found.Id, found.Severity));
    }

    [Fact]
    public async Task Right_specs_and_those_of_Akkas_own_TestKit_get_no_error() => Assert.Empty(await AnalyzeAsync(Compile("""
        async Task M(CancellationToken cancellation)
        {
            var probe = CreateTestProbe();
            Akka.Actor.IActorRef receiver = probe;
            var expected = probe.ExpectMsgAsync<string>();
            await EventFilter.Error().ExpectAsync(0, TimeSpan.Zero, () => Advance(TimeSpan.FromSeconds(1)));
            await Task.Delay(Timeout.Infinite, cancellation);
            await expected;
            AwaitCondition(() => true, cancellation);
            await WithinAsync(TimeSpan.MaxValue, () => AwaitLeader());
        }

        class Sleeper : Akka.Actor.ReceiveActor { Task M() => Task.Delay(1); }

        class Other : Akka.TestKit.Xunit2.TestKit { void M() => CreateTestProbe().ExpectNoMsg(); }
        """)));

    [Fact]
    public async Task An_event_filter_works_with_a_timeout_of_zero_as_the_error_advises()
    {
        Sys.Scheduler.Advanced.ScheduleRepeatedly(Due, Limit, () => Log.Warning("late"));

        await EventFilter.Warning("late").ExpectOneAsync(TimeSpan.Zero, () => Advance(Limit));

        await Assert.ThrowsAnyAsync<XunitException>(() => EventFilter.Warning("late").ExpectAsync(0, TimeSpan.Zero, () => Advance(Limit)));
    }

    private static string NameOf(IMethodSymbol method) => method.Name.Replace("Async", "");

    /// <summary>Writes a method that has the wait's parameters, and passes them on.</summary>
    private static string CallOf(IMethodSymbol method, string receiver, int number)
    {
        var types = method.IsGenericMethod ? "<T>" : "";
        var parameters = method.Parameters.Select(parameter => $"{Out(parameter)}{parameter.Type} {parameter.Name}");
        var arguments = method.Parameters.Select(parameter => $"{Out(parameter)}{parameter.Name}");
        var call = new StringBuilder(method.IsStatic && receiver == "this" ? "" : $"{receiver}.");
        call.Append(method.Name).Append(types).Append('(').AppendJoin(", ", arguments).Append(')');
        return $"void M{number}{types}({string.Join(", ", parameters)}) => {(method.ReturnsVoid ? "" : "_ = ")}{call};";

        static string Out(IParameterSymbol parameter) => parameter.RefKind == RefKind.Out ? "out " : "";
    }

    private static Compilation Compile(string members)
    {
        var compilation = Compiler.Compile($$"""
            using AkkaRaft.TestKit;
            using AkkaRaft.TestKit.Time;
            class Spec : RaftTestKit
            {
                {{members}}
            }
            """);
        Findings.AssertNone(compilation.Errors());
        return compilation;
    }

    private static async Task<IEnumerable<Diagnostic>> AnalyzeAsync(Compilation compilation) =>
        await compilation.WithAnalyzers([new SpecAnalyzer()]).GetAnalyzerDiagnosticsAsync();

    private sealed record Wait(Action<SpecWaitTests>? OnSpec = null, Action<VirtualTimeProbe, IActorRef>? OnProbe = null);
}
