using System.Diagnostics;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>
/// Acts on a state machine's events, for example by sending mail. Register it with <c>WithRaftEventHandler</c> in AkkaRaft.Hosting.
/// </summary>
/// <typeparam name="TEvent">An event type, or the base type of several. The handler does not see other events.</typeparam>
public interface IRaftEventHandler<TEvent>
{
    /// <summary>
    /// Handles one event, on the leader. Events arrive in order and at least once, so use <see cref="Published{TEvent}.Id"/> to recognize a
    /// repeat. After an exception, the same event is tried again until it succeeds or an operator skips it. To give up on an event,
    /// check <see cref="Published{TEvent}.Attempt"/> and return.
    /// </summary>
    /// <param name="published">The event.</param>
    /// <param name="cancellationToken">Canceled when this server stops being the leader.</param>
    Task HandleAsync(Published<TEvent> published, CancellationToken cancellationToken);
}

/// <summary>A named event handler for <see cref="RaftSettings.EventHandlers"/>. See <see cref="IRaftEventHandler{TEvent}"/>.</summary>
public sealed class RaftEventHandler
{
    private readonly Func<PayloadCodec, EventOrigins, HandleEvent> _bind;

    private RaftEventHandler(string name, Func<PayloadCodec, EventOrigins, HandleEvent> bind)
    {
        Name = name;
        _bind = bind;
    }

    /// <summary>The name under which the cluster records the handler's progress.</summary>
    public string Name { get; }

    /// <summary>Creates a handler.</summary>
    /// <param name="name">Up to 64 letters, digits, '-', '_' or '.'. With a new name, a handler starts at the next event.</param>
    /// <param name="handle">Handles one event, as <see cref="IRaftEventHandler{TEvent}.HandleAsync"/> does.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static RaftEventHandler Create<TEvent>(string name, Func<Published<TEvent>, CancellationToken, Task> handle)
    {
        CheckName(name);
        ArgumentNullException.ThrowIfNull(handle);
        return new RaftEventHandler(name, (codec, origins) =>
        {
            var reader = new EventReader<TEvent>(codec);
            return (stored, attempt, cancellation) => reader.Read(stored) is { } published
                ? HandleAsync(published with { Attempt = attempt }, origins.Of(stored.Index), cancellation)
                : Task.CompletedTask;
        });

        async Task HandleAsync(Published<TEvent> published, ActivityContext origin, CancellationToken cancellation)
        {
            using var span = RaftTracing.StartHandler(name, published.Event!, published.Position, origin);
            try
            {
                await handle(published, cancellation).ConfigureAwait(false);
            }
            catch (Exception cause) when (span is not null)
            {
                span.SetStatus(ActivityStatusCode.Error, FailureText.MessageOf(cause));
                throw;
            }
        }
    }

    internal static void CheckName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (!SettingsChecks.IsName(name))
        {
            throw new ArgumentException($"'{name}' cannot name an event handler. Use {SettingsChecks.NameText}.", nameof(name));
        }
    }

    /// <summary>Returns a handler that waits before each event, and again before that event counts as handled.</summary>
    internal RaftEventHandler PausedBy(Func<CancellationToken, Task> waitAsync) => new(Name, (codec, origins) =>
    {
        var handle = _bind(codec, origins);
        return async (stored, attempt, cancellation) =>
        {
            await waitAsync(cancellation).ConfigureAwait(false);
            await handle(stored, attempt, cancellation).ConfigureAwait(false);
            await waitAsync(cancellation).ConfigureAwait(false);
        };
    });

    /// <exception cref="System.Runtime.Serialization.SerializationException">The handler's type cannot be an event.</exception>
    internal HandleEvent Bind(PayloadCodec codec, EventOrigins origins) => _bind(codec, origins);
}

/// <summary>Passes a stored event to the user's handler, with the number of the attempt.</summary>
internal delegate Task HandleEvent(StoredEvent stored, int attempt, CancellationToken cancellation);

/// <summary>An event handler, as one server sees it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Position">The last event whose handling is committed.</param>
/// <param name="Backlog">The number of events after that.</param>
public sealed record EventHandlerStatus(string Name, long Position, long Backlog)
{
    /// <summary>The event at which the handler fails, or 0. Only the leader knows.</summary>
    public long FailedPosition { get; init; }

    /// <summary>The type and message of the handler's last exception at <c>FailedPosition</c>, or null.</summary>
    public string? Error { get; init; }
}
