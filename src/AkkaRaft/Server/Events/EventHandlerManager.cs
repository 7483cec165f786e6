using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Runs the server's event handlers while it is the leader.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle, so canceling it frees everything.")]
internal sealed class EventHandlerManager : ReceiveActor
{
    private readonly string _contact;
    private readonly IReadOnlyDictionary<string, HandleEvent> _handlers;
    private readonly RaftClient _client;
    private CancellationTokenSource? _term;

    public EventHandlerManager(ServerSetup setup, MemberTokens tokens, IReadOnlyDictionary<string, HandleEvent> handlers)
    {
        _handlers = handlers;
        (_client, _contact) = setup.CreateClient(Context.System, Context.Parent);
        _client.Token = tokens.Own;
        Receive<LeadershipGained>(_ => Start());
        Receive<LeadershipLost>(_ => Stop());
    }

    /// <summary>Returns the props of the host, or null if the server has no handlers. It throws as <see cref="Bind"/> does.</summary>
    public static Props? PropsOf(ServerSetup setup, StateMachineFactory stateMachines)
    {
        var handlers = Bind(setup.Settings, stateMachines);
        return handlers.Count == 0
            ? null
            : Props.Create(() => new EventHandlerManager(setup, stateMachines.MemberTokens, handlers)).WithMailbox(GuardedMailbox.Id);
    }

    /// <exception cref="RaftConfigurationException">Two handlers have one name, or the state machine cannot publish events.</exception>
    /// <exception cref="System.Runtime.Serialization.SerializationException">A handler's type cannot be an event.</exception>
    public static Dictionary<string, HandleEvent> Bind(RaftSettings settings, StateMachineFactory stateMachines)
    {
        Dictionary<string, HandleEvent> handlers = [];
        foreach (var handler in settings.EventHandlers)
        {
            if (!stateMachines.UsesContext)
            {
                throw Refusal(handler, $"{stateMachines.Name} publishes no events, because it does not implement {nameof(IWithContext)}");
            }

            if (!handlers.TryAdd(handler.Name, handler.Bind(stateMachines.Codec, stateMachines.EventOrigins)))
            {
                throw Refusal(handler, "two handlers have this name. Give each its own");
            }
        }

        return handlers;
    }

    protected override void PostStop()
    {
        Stop();
        _client.Dispose();
    }

    private static RaftConfigurationException Refusal(RaftEventHandler handler, string why) =>
        new("An event handler's name", $"'{handler.Name}'", why);

    private void Start()
    {
        _term = new CancellationTokenSource();
        var stop = _term.Token;
        var log = BoundedLog.For(Context);
        foreach (var (name, handle) in _handlers)
        {
            var runner = new EventHandlerRunner(name, handle, _client, _contact, Context.Parent);
            _ = Context.System.RunAsync(() => RunAsync(runner, name, log, stop));
        }
    }

    private static async Task RunAsync(EventHandlerRunner runner, string name, ILoggingAdapter log, CancellationToken stop)
    {
        try
        {
            await runner.RunAsync(stop).ConfigureAwait(false);
        }
        catch (Exception cause)
        {
            // When the term ends, a handler may throw anything. The next leader repeats that event.
            var level = stop.IsCancellationRequested ? LogLevel.DebugLevel : LogLevel.ErrorLevel;
            log.Log(level, cause, "The event handler {Handler} has stopped", name);
        }
    }

    /// <summary>
    /// Cancels the handlers of the current term in the background. The user's code may have registered callbacks, which must not block this
    /// actor.
    /// </summary>
    private void Stop()
    {
        if (_term is not null)
        {
            Context.System.Cancel(_term);
            _term = null;
        }
    }
}
