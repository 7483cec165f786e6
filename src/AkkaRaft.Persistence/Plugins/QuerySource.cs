using Akka.Streams;
using Akka.Streams.Stage;
using AkkaRaft.Core;
using AkkaRaft.Persistence.Client;

namespace AkkaRaft.Persistence.Plugins;

/// <summary>
/// The source behind all queries. It prefetches one element, so it completes right after its last one. Akka's
/// <c>UnfoldAsync</c> would wait for more demand, and would continue on the thread pool, outside of a spec's virtual time.
/// </summary>
internal sealed class QuerySource<T> : GraphStage<SourceShape<T>>
{
    public override SourceShape<T> Shape { get; } = new(new Outlet<T>("RaftQuery.out"));

    public required StoreClient Store { get; init; }

    /// <summary>Opens a reader. Each run of the source has its own.</summary>
    public required Func<CancellationToken, Task<PageReader>> Open { get; init; }

    /// <summary>Turns a stored event into any number of elements.</summary>
    public required Func<Proto.Event, IEnumerable<T>> Decode { get; init; }

    public required bool IsLive { get; init; }

    public required TimeSpan RefreshInterval { get; init; }

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(this);

#pragma warning disable CA1001 // The token source has no timer, and a canceled read may still use its token.
    private sealed class Logic : OutGraphStageLogic
#pragma warning restore CA1001
    {
        private readonly QuerySource<T> _source;
        private readonly CancellationTokenSource _end = new();
        private readonly Action<Task<IReadOnlyList<Proto.Event>>> _onPage;
        private PageReader? _reader;

        /// <summary>The elements of a page, at the next one to push. Null while a page is being read.</summary>
        private IEnumerator<T>? _elements;

        public Logic(QuerySource<T> source)
            : base(source.Shape)
        {
            _source = source;
            _onPage = GetAsyncCallback<Task<IReadOnlyList<Proto.Event>>>(OnPage);
            SetHandler(source.Shape.Outlet, this);
        }

        public override void PreStart() => RequestPage();

        /// <summary>Cancels the last read. Under overload, those of abandoned streams would take the capacity.</summary>
        public override void PostStop() => _end.Cancel();

        public override void OnPull()
        {
            if (_elements is not null)
            {
                Push(_source.Shape.Outlet, _elements.Current);
                Advance();
            }
        }

        private void OnPage(Task<IReadOnlyList<Proto.Event>> page)
        {
            // An exception fails the stream. Decoding is lazy, so the events before an unreadable one are emitted.
            _elements = page.GetAwaiter().GetResult().SelectMany(_source.Decode).GetEnumerator();
            Advance();
            if (IsAvailable(_source.Shape.Outlet))
            {
                OnPull();
            }
        }

        private void Advance()
        {
            if (_elements!.MoveNext())
            {
                return;
            }

            _elements = null;
            if (_reader is { IsDone: true })
            {
                CompleteStage();
            }
            else
            {
                RequestPage();
            }
        }

        private void RequestPage() =>
            ReadAsync(_end.Token).ContinueWith(_onPage, _end.Token, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

        /// <summary>Reads one page. It is empty if the read has to be repeated.</summary>
        private async Task<IReadOnlyList<Proto.Event>> ReadAsync(CancellationToken end)
        {
            if (_reader is { HasCaughtUp: true })
            {
                await PauseAsync(end).ConfigureAwait(false);
            }

            try
            {
                _reader ??= await _source.Open(end).ConfigureAwait(false);
                return await _reader.NextAsync(end).ConfigureAwait(false);
            }
            catch (QueryFailedException failure) when (IsBacklog(failure))
            {
                // A stream has no deadline, so even a current query waits for its turn.
                await PauseAsync(end).ConfigureAwait(false);
            }
            catch (QueryFailedException failure) when (_source.IsLive && !failure.IsFinal)
            {
                // The client logs what it is waiting for. The pause is for a leader that is ready, but rejects this query.
                await _source.Store.Raft.WhenReadyAsync(end).ConfigureAwait(false);
                await PauseAsync(end).ConfigureAwait(false);
            }

            return [];
        }

        private bool IsBacklog(QueryFailedException failure) =>
            failure.Reason == RejectionReason.Overloaded || (!failure.IsFinal && _source.Store.IsAnswering);

        private Task PauseAsync(CancellationToken end) => Task.Delay(_source.RefreshInterval, _source.Store.Raft.TimeProvider, end);
    }
}
