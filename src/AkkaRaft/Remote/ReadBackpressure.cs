using Akka.Actor;
using Akka.Dispatch;
using AkkaRaft.Dispatch;

namespace AkkaRaft.Remote;

/// <summary>
/// Keeps a flood in its socket, where it slows down its sender. Akka.Remote would take it into unbounded mailboxes, and delay the
/// heartbeats that pass through them. Each frame costs its connection one turn on the thread of those actors.
/// </summary>
/// <param name="schedule">Runs an action on that thread, after each actor that has work now has had its turn.</param>
internal sealed class ReadBackpressure(Action<Action> schedule)
{
    /// <summary>Fewer frames are not worth a switch of threads.</summary>
    public const int MinFrames = 16;

    private Task _turns = Task.CompletedTask;
    private int _frames;

    /// <summary>Returns null unless Akka.Remote runs on one thread. With more, a turn says nothing about the mailboxes.</summary>
    public static ReadBackpressure? For(ActorSystem system)
    {
        var id = system.Settings.Config.GetString("akka.remote.use-dispatcher");
        var dispatcher = string.IsNullOrEmpty(id) ? null : system.Dispatchers.Lookup(id);
        return dispatcher?.Configurator is SingleThreadDispatcher ? new ReadBackpressure(dispatcher.Schedule) : null;
    }

    public void OnFrame() => _frames++;

    /// <summary>Waits only for the frames before the latest ones. So a thread that keeps up never delays a read.</summary>
    public async Task BeforeReadAsync()
    {
        if (_frames < MinFrames)
        {
            return;
        }

        await _turns.ConfigureAwait(false);
        _turns = TakeTurns(_frames);
        _frames = 0;
    }

    private Task TakeTurns(int count)
    {
        var taken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        schedule(TakeOne);
        return taken.Task;

        void TakeOne()
        {
            count--;
            if (count == 0)
            {
                taken.SetResult();
                return;
            }

            schedule(TakeOne);
        }
    }
}
