using Akka.Actor;
using Akka.TestKit;

namespace AkkaRaft.TestKit.Time;

/// <summary>
/// A test probe whose <c>ExpectMsg</c> and <c>ExpectNoMsg</c> advance virtual time. These methods hide Akka's, which cannot be overridden,
/// so a call through a variable of type <see cref="TestProbe"/> waits in real time.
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
}
