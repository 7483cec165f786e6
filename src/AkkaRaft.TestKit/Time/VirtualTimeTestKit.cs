using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit;

namespace AkkaRaft.TestKit.Time;

/// <summary>
/// Akka's TestKit with a virtual clock. The waits that this class declares advance it. Akka's own cannot be overridden, and no timer would
/// fire during them, so AkkaRaft's analyzer refuses them with the error RAFT011.
/// </summary>
public abstract class VirtualTimeTestKit : TestKitBase, IDisposable
{
    private readonly ITestKitAssertions _assertions;
    private readonly VirtualTime _time;
    private bool _hasEnded;
    private bool _hasFailed;
    private bool _isDisposed;

    private protected VirtualTimeTestKit(ITestKitAssertions assertions, Config config)
        : base(assertions, config, "test")
    {
        _assertions = assertions;
        _time = new VirtualTime(Scheduler, TestKitSettings, Settle, Describe);
        SpecContext.Enter(Scheduler.Thread);
    }

    /// <summary>The virtual time that is left in the enclosing <c>Within</c>.</summary>
    public new TimeSpan Remaining => _time.Remaining ?? throw new InvalidOperationException("Remaining needs an enclosing Within.");

    /// <summary>The virtual time that is left in the enclosing <c>Within</c>, or the default timeout outside of one.</summary>
    public new TimeSpan RemainingOrDefault => _time.Remaining ?? base.RemainingOrDefault;

    /// <summary>The same as <see cref="Elapsed"/>. Akka's property reads the real clock.</summary>
    public new TimeSpan Now => _time.Now;

    /// <summary>The virtual time since the test began.</summary>
    protected TimeSpan Elapsed => _time.Now;

    private protected VirtualScheduler Scheduler => (VirtualScheduler)Sys.Scheduler;

    private protected VirtualTime Time => _time;

    /// <summary>Whether the last checks have passed, and the test class is in its own cleanup.</summary>
    private protected bool IsCleaningUp { get; private set; }

    /// <summary>Creates a probe that waits in virtual time.</summary>
    public override VirtualTimeProbe CreateTestProbe(string? name = null) => CreateTestProbe(Sys, name);

    /// <summary>Creates a probe that waits in virtual time.</summary>
    /// <exception cref="ArgumentException">The system is not the spec's own.</exception>
    public override VirtualTimeProbe CreateTestProbe(ActorSystem system, string? name = null)
    {
        if (system != Sys)
        {
            throw new ArgumentException("Only the spec's own actor system has virtual time. Pass Sys.", nameof(system));
        }

        // Akka replaces the synchronization context for each probe.
        var probe = new VirtualTimeProbe(Sys, _assertions, _time, name);
        SpecContext.Enter(Scheduler.Thread);
        return probe;
    }

    /// <summary>Waits in virtual time for a message of the given type.</summary>
    public new T ExpectMsg<T>(TimeSpan? duration = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg<T>(_time.Arrival<T>(this, duration, hint, cancellationToken), hint, cancellationToken);

    /// <summary>Waits in virtual time for a message of the given type.</summary>
    public new ValueTask<T> ExpectMsgAsync<T>(
        TimeSpan? duration = null, string? hint = null, CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectMsg<T>(duration, hint, cancellationToken));

    /// <summary>Waits in virtual time for a message that equals the expected one.</summary>
    public new T ExpectMsg<T>(T message, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg(message, _time.Arrival<T>(this, timeout, hint, cancellationToken), hint, cancellationToken);

    /// <summary>Waits in virtual time for a message that equals the expected one.</summary>
    public new ValueTask<T> ExpectMsgAsync<T>(
        T message, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectMsg(message, timeout, hint, cancellationToken));

    /// <summary>Waits in virtual time for a message that satisfies a predicate.</summary>
    public new T ExpectMsg<T>(
        Predicate<T> isMessage, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg(isMessage, _time.Arrival<T>(this, timeout, hint, cancellationToken), hint, cancellationToken);

    /// <summary>Waits in virtual time for a message that satisfies a predicate.</summary>
    public new ValueTask<T> ExpectMsgAsync<T>(
        Predicate<T> isMessage, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectMsg(isMessage, timeout, hint, cancellationToken));

    /// <summary>Waits in virtual time for a message and checks it.</summary>
    public new T ExpectMsg<T>(
        Action<T> assert, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectMsg(assert, _time.Arrival<T>(this, timeout, hint, cancellationToken), hint, cancellationToken);

    /// <summary>Waits in virtual time for a message and checks it.</summary>
    public new ValueTask<T> ExpectMsgAsync<T>(
        Action<T> assert, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectMsg(assert, timeout, hint, cancellationToken));

    /// <summary>Waits in virtual time for a message whose content and sender satisfy a predicate.</summary>
    public new T ExpectMsg<T>(
        Func<T, IActorRef, bool> isMessageAndSender, TimeSpan? timeout = null, string? hint = null,
        CancellationToken cancellationToken = default) =>
        base.ExpectMsg(isMessageAndSender, _time.Arrival<T>(this, timeout, hint, cancellationToken), hint, cancellationToken);

    /// <summary>Waits in virtual time for a message whose content and sender satisfy a predicate.</summary>
    public new ValueTask<T> ExpectMsgAsync<T>(
        Func<T, IActorRef, bool> isMessageAndSender, TimeSpan? timeout = null, string? hint = null,
        CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectMsg(isMessageAndSender, timeout, hint, cancellationToken));

    /// <summary>Waits in virtual time for a message and checks it and its sender.</summary>
    public new T ExpectMsg<T>(
        Action<T, IActorRef> assertMessageAndSender, TimeSpan? timeout = null, string? hint = null,
        CancellationToken cancellationToken = default) =>
        base.ExpectMsg(assertMessageAndSender, _time.Arrival<T>(this, timeout, hint, cancellationToken), hint, cancellationToken);

    /// <summary>Waits in virtual time for a message and checks it and its sender.</summary>
    public new ValueTask<T> ExpectMsgAsync<T>(
        Action<T, IActorRef> assertMessageAndSender, TimeSpan? timeout = null, string? hint = null,
        CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectMsg(assertMessageAndSender, timeout, hint, cancellationToken));

    /// <summary>Waits in virtual time for a message that equals the expected one, using the given comparer.</summary>
    public new T ExpectMsg<T>(
        T expected, Func<T, T, bool> comparer, TimeSpan? timeout = null, string? hint = null,
        CancellationToken cancellationToken = default) =>
        base.ExpectMsg(expected, comparer, _time.Arrival<T>(this, timeout, hint, cancellationToken), hint, cancellationToken);

    /// <summary>Waits in virtual time for a message that equals the expected one, using the given comparer.</summary>
    public new ValueTask<T> ExpectMsgAsync<T>(
        T expected, Func<T, T, bool> comparer, TimeSpan? timeout = null, string? hint = null,
        CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectMsg(expected, comparer, timeout, hint, cancellationToken));

    /// <summary>Advances virtual time to the end of <c>Within</c> (or by the default timeout), and fails if a message arrives.</summary>
    public new void ExpectNoMsg(CancellationToken cancellationToken = default) =>
        _time.Silence(this, null, cancellationToken);

    /// <summary>Advances virtual time to the end of <c>Within</c> (or by the default timeout), and fails if a message arrives.</summary>
    public new ValueTask ExpectNoMsgAsync(CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectNoMsg(cancellationToken));

    /// <summary>Advances virtual time by a duration, and fails if a message arrives.</summary>
    public new void ExpectNoMsg(TimeSpan duration, CancellationToken cancellationToken = default) =>
        _time.Silence(this, duration, cancellationToken);

    /// <summary>Advances virtual time by a duration, and fails if a message arrives.</summary>
    public new ValueTask ExpectNoMsgAsync(TimeSpan duration, CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectNoMsg(duration, cancellationToken));

    /// <summary>Advances virtual time by the given number of milliseconds, and fails if a message arrives.</summary>
    public new void ExpectNoMsg(int milliseconds, CancellationToken cancellationToken = default) =>
        _time.Silence(this, TimeSpan.FromMilliseconds(milliseconds), cancellationToken);

    /// <summary>Advances virtual time by the given number of milliseconds, and fails if a message arrives.</summary>
    public new ValueTask ExpectNoMsgAsync(int milliseconds, CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectNoMsg(milliseconds, cancellationToken));

    /// <summary>Waits in virtual time for the <see cref="Terminated"/> of an actor that is being watched.</summary>
    public new Terminated ExpectTerminated(
        IActorRef target, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        base.ExpectTerminated(target, _time.Arrival<Terminated>(this, timeout, hint, cancellationToken), hint, cancellationToken);

    /// <summary>Waits in virtual time for the <see cref="Terminated"/> of an actor that is being watched.</summary>
    public new ValueTask<Terminated> ExpectTerminatedAsync(
        IActorRef target, TimeSpan? timeout = null, string? hint = null, CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => ExpectTerminated(target, timeout, hint, cancellationToken));

    /// <summary>Waits in virtual time for a message that satisfies a predicate, and discards the others.</summary>
    public new object FishForMessage(
        Predicate<object> isMessage, TimeSpan? max = null, string hint = "", CancellationToken cancellationToken = default) =>
        _time.Fish(this, isMessage, max, hint, cancellationToken);

    /// <summary>Waits in virtual time for a message that satisfies a predicate, and discards the others.</summary>
    public new ValueTask<object> FishForMessageAsync(
        Predicate<object> isMessage, TimeSpan? max = null, string hint = "", CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => FishForMessage(isMessage, max, hint, cancellationToken));

    /// <summary>Waits in virtual time for a message of the given type that satisfies a predicate, and discards the others.</summary>
    public new T FishForMessage<T>(
        Predicate<T> isMessage, TimeSpan? max = null, string hint = "", CancellationToken cancellationToken = default) =>
        _time.Fish(this, isMessage, max, hint, cancellationToken);

    /// <summary>Waits in virtual time for a message of the given type that satisfies a predicate, and discards the others.</summary>
    public new ValueTask<T> FishForMessageAsync<T>(
        Predicate<T> isMessage, TimeSpan? max = null, string hint = "", CancellationToken cancellationToken = default) =>
        WhenAwaited.Run(() => FishForMessage(isMessage, max, hint, cancellationToken));

    /// <summary>Waits in virtual time for a message. Returns null if none arrives.</summary>
    public new object? ReceiveOne(TimeSpan? max = null, CancellationToken cancellationToken = default) =>
        _time.ReceiveOne(this, max, cancellationToken);

    /// <summary>Waits in virtual time for a number of messages.</summary>
    public IReadOnlyCollection<object> ReceiveN(
        int numberOfMessages, TimeSpan? max = null, CancellationToken cancellationToken = default) =>
        _time.ReceiveN(this, numberOfMessages, max, cancellationToken);

    /// <summary>Collects messages in virtual time, until the filter returns null for one or a limit is reached.</summary>
    public new IReadOnlyList<T> ReceiveWhile<T>(
        Func<object, T?> filter, TimeSpan? max = null, TimeSpan? idle = null, int msgs = int.MaxValue,
        CancellationToken cancellationToken = default) =>
        _time.ReceiveWhile(this, filter, max, idle, msgs, cancellationToken);

    /// <summary>Collects messages in virtual time, until the filter returns null for one or a limit is reached.</summary>
    public new IReadOnlyList<T> ReceiveWhile<T>(
        TimeSpan? max, Func<object, T?> filter, int msgs = int.MaxValue, CancellationToken cancellationToken = default) =>
        _time.ReceiveWhile(this, filter, max, idle: null, msgs, cancellationToken);

    /// <summary>Fails if a block takes too much virtual time. Timeouts inside the block default to the remaining time.</summary>
    public new void Within(TimeSpan max, Action action, TimeSpan? epsilonValue = null, CancellationToken cancellationToken = default) =>
        Within(TimeSpan.Zero, max, action, null, epsilonValue, cancellationToken);

    /// <summary>Fails if a block takes too little or too much virtual time.</summary>
    public new void Within(
        TimeSpan min, TimeSpan max, Action action, string? hint = null, TimeSpan? epsilonValue = null,
        CancellationToken cancellationToken = default) =>
        _time.Within(min, max, () => VirtualTime.Run(action), hint, epsilonValue, cancellationToken).Block();

    /// <summary>Fails if a block takes too much virtual time. Timeouts inside the block default to the remaining time.</summary>
    public new T Within<T>(TimeSpan max, Func<T> function, TimeSpan? epsilonValue = null, CancellationToken cancellationToken = default) =>
        Within(TimeSpan.Zero, max, function, null, epsilonValue, cancellationToken);

    /// <summary>Fails if a block takes too little or too much virtual time.</summary>
    public new T Within<T>(
        TimeSpan min, TimeSpan max, Func<T> function, string? hint = null, TimeSpan? epsilonValue = null,
        CancellationToken cancellationToken = default) =>
        WithinAsync(min, max, () => Task.FromResult(function()), hint, epsilonValue, cancellationToken).Block();

    /// <summary>Fails if a block takes too much virtual time. Timeouts inside the block default to the remaining time.</summary>
    public new Task WithinAsync(
        TimeSpan max, Func<Task> actionAsync, TimeSpan? epsilonValue = null, CancellationToken cancellationToken = default) =>
        WithinAsync(TimeSpan.Zero, max, actionAsync, null, epsilonValue, cancellationToken);

    /// <summary>Fails if a block takes too little or too much virtual time.</summary>
    public new Task WithinAsync(
        TimeSpan min, TimeSpan max, Func<Task> actionAsync, string? hint = null, TimeSpan? epsilonValue = null,
        CancellationToken cancellationToken = default) =>
        _time.Within(min, max, actionAsync, hint, epsilonValue, cancellationToken);

    /// <summary>Fails if a block takes too much virtual time. Timeouts inside the block default to the remaining time.</summary>
    public new Task<T> WithinAsync<T>(
        TimeSpan max, Func<Task<T>> function, TimeSpan? epsilonValue = null, CancellationToken cancellationToken = default) =>
        WithinAsync(TimeSpan.Zero, max, function, null, epsilonValue, cancellationToken);

    /// <summary>Fails if a block takes too little or too much virtual time.</summary>
    public new Task<T> WithinAsync<T>(
        TimeSpan min, TimeSpan max, Func<Task<T>> function, string? hint = null, TimeSpan? epsilonValue = null,
        CancellationToken cancellationToken = default) =>
        _time.Within(min, max, function, hint, epsilonValue, cancellationToken).Unwrap();

    /// <summary>Advances virtual time until an assertion passes. It is tried every 100 ms by default.</summary>
    public new void AwaitAssert(
        Action assertion, TimeSpan? duration = null, TimeSpan? interval = null, CancellationToken cancellationToken = default) =>
        _time.Retry(() => VirtualTime.Run(assertion), duration, interval, cancellationToken).Block();

    /// <summary>Advances virtual time until an assertion passes. It is tried every 100 ms by default.</summary>
    public new Task AwaitAssertAsync(
        Action assertion, TimeSpan? duration = null, TimeSpan? interval = null, CancellationToken cancellationToken = default) =>
        AwaitAssertAsync(() => VirtualTime.Run(assertion), duration, interval, cancellationToken);

    /// <summary>Advances virtual time until an assertion passes. It is tried every 100 ms by default.</summary>
    public new Task AwaitAssertAsync(
        Func<Task> assertion, TimeSpan? duration = null, TimeSpan? interval = null, CancellationToken cancellationToken = default) =>
        _time.Retry(assertion, duration, interval, cancellationToken);

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new void AwaitCondition(
        Func<bool> conditionIsFulfilled, CancellationToken cancellationToken = default) =>
        AwaitConditionAsync(conditionIsFulfilled, null, null, null, cancellationToken).Block();

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new void AwaitCondition(
        Func<bool> conditionIsFulfilled, TimeSpan? max, CancellationToken cancellationToken = default) =>
        AwaitConditionAsync(conditionIsFulfilled, max, null, null, cancellationToken).Block();

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new void AwaitCondition(
        Func<bool> conditionIsFulfilled, TimeSpan? max, string? message, CancellationToken cancellationToken = default) =>
        AwaitConditionAsync(conditionIsFulfilled, max, null, message, cancellationToken).Block();

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new void AwaitCondition(
        Func<bool> conditionIsFulfilled, TimeSpan? max, TimeSpan? interval, string? message = null,
        CancellationToken cancellationToken = default) =>
        AwaitConditionAsync(conditionIsFulfilled, max, interval, message, cancellationToken).Block();

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new Task AwaitConditionAsync(
        Func<bool> conditionIsFulfilled, CancellationToken cancellationToken = default) =>
        AwaitConditionAsync(conditionIsFulfilled, null, null, null, cancellationToken);

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new Task AwaitConditionAsync(
        Func<bool> conditionIsFulfilled, TimeSpan? max, string? message, CancellationToken cancellationToken = default) =>
        AwaitConditionAsync(conditionIsFulfilled, max, null, message, cancellationToken);

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new Task AwaitConditionAsync(
        Func<bool> conditionIsFulfilled, TimeSpan? max, TimeSpan? interval, string? message = null,
        CancellationToken cancellationToken = default) =>
        AwaitConditionAsync(() => Task.FromResult(conditionIsFulfilled()), max, interval, message, cancellationToken);

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new Task AwaitConditionAsync(
        Func<Task<bool>> conditionIsFulfilled, CancellationToken cancellationToken = default) =>
        AwaitConditionAsync(conditionIsFulfilled, null, null, null, cancellationToken);

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new Task AwaitConditionAsync(
        Func<Task<bool>> conditionIsFulfilled, TimeSpan? max, CancellationToken cancellationToken = default) =>
        AwaitConditionAsync(conditionIsFulfilled, max, null, null, cancellationToken);

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new Task AwaitConditionAsync(
        Func<Task<bool>> conditionIsFulfilled, TimeSpan? max, string? message, CancellationToken cancellationToken = default) =>
        AwaitConditionAsync(conditionIsFulfilled, max, null, message, cancellationToken);

    /// <summary>Advances virtual time until a condition holds. It is checked every 100 ms by default.</summary>
    public new Task AwaitConditionAsync(
        Func<Task<bool>> conditionIsFulfilled, TimeSpan? max, TimeSpan? interval, string? message = null,
        CancellationToken cancellationToken = default) =>
        _time.Retry(
            async () => _assertions.AssertTrue(await conditionIsFulfilled(), "Timed out waiting for {0}", message ?? "a condition"),
            max, interval, cancellationToken);

    /// <summary>Ends the test, if the test framework has not done that yet, and terminates the actor system.</summary>
    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    /// <inheritdoc cref="Dispose()" />
    protected virtual void Dispose(bool disposing)
    {
        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        try
        {
            EndTest();
        }
        finally
        {
            BeforeShutdown();
            Shutdown();
        }
    }

    /// <summary>
    /// Runs <see cref="AfterAll"/> and the last checks. The kits for xunit call this after the test method, because a test class can keep
    /// xunit from calling <see cref="Dispose()"/>. A second call checks what the class has done in its own cleanup.
    /// </summary>
    internal void EndTest()
    {
        if (!_hasEnded)
        {
            _hasEnded = true;
            AfterAll();
        }

        try
        {
            if (!_hasFailed)
            {
                Check();
                IsCleaningUp = true;
            }
        }
        catch
        {
            // One report is enough.
            _hasFailed = true;
            throw;
        }
    }

    /// <summary>Runs once after the test method, before the kit's last checks.</summary>
    protected virtual void AfterAll()
    {
    }

    /// <summary>Starts a logger actor, which receives the system's log from now on.</summary>
    protected void AddLogger(Props logger)
    {
        var actor = ((ExtendedActorSystem)Sys).SystemActorOf(logger.WithDispatcher(Sys.Settings.LoggersDispatcher));
        actor.Ask<LoggerInitialized>(new InitializeLogger(Sys.EventStream), Scheduler.Thread.Timeout).Block();
    }

    /// <summary>Advances virtual time.</summary>
    protected Task Advance(TimeSpan time) => VirtualTime.Run(() => _time.Until(() => false, time, CancellationToken.None));

    /// <summary>Advances virtual time without firing timers, as if the process were paused. Overdue timers fire in the next wait.</summary>
    protected Task PauseProcess(TimeSpan time) => VirtualTime.Run(() => _time.PauseProcess(time));

    /// <summary>Advances virtual time until a condition holds.</summary>
    /// <param name="condition">Checked whenever all actors are idle.</param>
    /// <param name="what">A description of the condition, used in the error message.</param>
    /// <param name="within">The timeout in virtual time. The default is the rest of the enclosing <c>Within</c>, or 30 seconds.</param>
    /// <exception cref="RaftTestException">Time ran out, or an invariant was violated.</exception>
    protected Task Await(Func<bool> condition, string what, TimeSpan? within = null) =>
        VirtualTime.Run(() => _time.Await(condition, what, within));

    /// <summary>Runs the actors until they are idle. It is called on their thread.</summary>
    private protected abstract void Settle();

    /// <summary>Runs the checks that are too costly for each event.</summary>
    private protected abstract void Check();

    private protected abstract void BeforeShutdown();

    private protected abstract string Describe();
}
