using System.Threading.Tasks.Sources;

namespace AkkaRaft.TestKit.Time;

/// <summary>
/// A wait that begins only when it is awaited. A spec may state its expectation first, then act, and then await it. If the wait began at
/// once, all its virtual time would pass before the spec acts.
/// </summary>
internal static class WhenAwaited
{
    public static ValueTask<T> Run<T>(Func<T> wait) => new(new Source<T>(wait), token: 0);

    public static ValueTask Run(Action wait)
    {
        var source = new Source<bool>(() =>
        {
            wait();
            return true;
        });
        return new ValueTask(source, token: 0);
    }

    private sealed class Source<T>(Func<T> wait) : IValueTaskSource<T>, IValueTaskSource
    {
        private readonly Lazy<Task<T>> _outcome = new(() => VirtualTime.Run(wait));

        public ValueTaskSourceStatus GetStatus(short token) =>
            _outcome.Value.IsCompletedSuccessfully ? ValueTaskSourceStatus.Succeeded : ValueTaskSourceStatus.Faulted;

        public T GetResult(short token) => _outcome.Value.Block();

        void IValueTaskSource.GetResult(short token) => GetResult(token);

        // The status is never pending, so a continuation can run at once.
        void IValueTaskSource<T>.OnCompleted(Action<object?> next, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            next(state);

        void IValueTaskSource.OnCompleted(Action<object?> next, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            next(state);
    }
}
