using Akka.Configuration;
using Akka.Dispatch;

namespace AkkaRaft.Dispatch;

/// <summary>
/// Runs all actors of a journal plugin on one thread, so that a write and a deletion never compete for SQLite's lock. What these actors
/// await continues on that thread too. Otherwise each write would wait twice in the thread pool's queue, among the host's requests.
/// </summary>
internal sealed class JournalDispatcher : MessageDispatcherConfigurator
{
    private readonly MessageDispatcher _dispatcher;

    public JournalDispatcher(Config config, IDispatcherPrerequisites prerequisites)
        : base(config, prerequisites) => _dispatcher = DispatcherFactory.Create(this, id => new Executor(new DedicatedThread(id)));

    public override MessageDispatcher Dispatcher() => _dispatcher;

    private sealed class Executor(DedicatedThread thread) : ExecutorService(thread.Id)
    {
        private readonly Continuations _continuations = new(thread);

        public override void Execute(IRunnable run) => thread.Execute(new ActionRunnable(() =>
        {
            SynchronizationContext.SetSynchronizationContext(_continuations);
            run.Run();
            SynchronizationContext.SetSynchronizationContext(null);
        }));

        public override void Shutdown() => thread.Shutdown();
    }

    /// <summary>
    /// Runs continuations on the journal's thread. A continuation itself runs without this context. With a context, .NET would move the
    /// code after Akka's <c>ConfigureAwait(false)</c> to the thread pool instead of running it at once.
    /// </summary>
    private sealed class Continuations(DedicatedThread thread) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback callback, object? state)
        {
            try
            {
                thread.Execute(new ActionRunnable(() => callback(state)));
            }
            catch (RejectedExecutionException)
            {
                // The plugin has stopped, but this operation must still close its connection.
                base.Post(callback, state);
            }
        }
    }
}
