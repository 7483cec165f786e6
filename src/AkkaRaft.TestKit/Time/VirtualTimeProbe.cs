using Akka.Actor;
using Akka.TestKit;

namespace AkkaRaft.TestKit.Time;

/// <summary>
/// A test probe whose waits advance virtual time. They hide Akka's, which cannot be overridden. A variable of type <see cref="TestProbe"/>
/// would bring those back, so AkkaRaft's analyzer refuses it with the error RAFT012.
/// </summary>
public sealed class VirtualTimeProbe : TestProbe
{
    private readonly VirtualTime _time;

    internal VirtualTimeProbe(ActorSystem system, ITestKitAssertions assertions, VirtualTime time, string? name)
        : base(system, assertions, name) => _time = time;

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
}
