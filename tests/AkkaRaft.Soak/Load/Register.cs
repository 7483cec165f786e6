using System.Collections.Concurrent;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Soak.Load;

/// <summary>One key, with all the replies that its clients got, and the changes that the subscriber got.</summary>
internal sealed class Register(string key)
{
    /// <summary>After these, clients move on to a new register. That keeps each history cheap to check.</summary>
    private const int MaxCalls = 300;

    /// <summary>The check tries each subset of the writes whose outcome is unknown.</summary>
    private const int MaxDoubts = 6;

    private readonly ConcurrentQueue<Content> _published = new();
    private readonly Lock _lock = new();
    private int _calls;
    private int _underWay;
    private int _doubts;
    private bool _isClosed;

    public string Key => key;

    public History<Request, Content> History { get; } = new();

    /// <summary>Whether it accepts no further request, and none is in progress.</summary>
    public bool IsFinished
    {
        get
        {
            lock (_lock)
            {
                return _isClosed && _underWay == 0;
            }
        }
    }

    /// <summary>Admits a request, unless the register is closed.</summary>
    public bool TryEnter()
    {
        lock (_lock)
        {
            _isClosed |= _calls >= MaxCalls || _underWay + _doubts >= MaxDoubts;
            if (_isClosed)
            {
                return false;
            }

            _calls++;
            _underWay++;
            return true;
        }
    }

    public void Leave(Outcome outcome)
    {
        lock (_lock)
        {
            _underWay--;
            _doubts += outcome == Outcome.Indeterminate ? 1 : 0;
        }
    }

    public void Published(Content after) => _published.Enqueue(after);

    /// <exception cref="SoakFailure">No order of the operations explains the answers.</exception>
    public void CheckHistory()
    {
        var result = LinearizabilityChecker.Check(new Model(), History.Operations);
        if (!result.IsLinearizable)
        {
            throw new SoakFailure(result.Explain(), result.ToHtml());
        }
    }

    /// <summary>Describes a change that a client has seen and the subscriber lacks, or returns null.</summary>
    public string? FirstUnpublished()
    {
        var missing = History.Operations
            .Where(operation => !operation.IsPending)
            .SelectMany(operation => new[] { operation.Output, operation.Input.ApplyTo(operation.Output) })
            .Except([Content.Empty, .. _published]);
        return missing.Select(content => $"the subscriber has not got {key} = {content}").FirstOrDefault();
    }

    /// <exception cref="SoakFailure">The subscriber got a change twice, out of order, or although it was refused or has failed.</exception>
    public void CheckPublished()
    {
        var unpublished = History.Operations.Select(operation => operation.Input.Value).ToHashSet();
        var before = Content.Empty;
        foreach (var after in _published)
        {
            var isDeletion = after == Content.Empty;
            if (isDeletion ? before == Content.Empty : after.Version != before.Version + 1)
            {
                throw new SoakFailure($"The subscriber got {key} = {after} after {before}.");
            }

            if (!isDeletion && !unpublished.Remove(after.Value))
            {
                throw new SoakFailure($"The subscriber got {key} = {after}, but that write was repeated, was refused or has failed.");
            }

            before = after;
        }
    }

    public IEnumerable<string> Describe() =>
        [$"{key}:", .. History.Operations.Select(operation => $"  {operation}"), $"  published: {string.Join(", ", _published)}"];

    private sealed class Model : IModel<Content, Request, Content>
    {
        public Content InitialState => Content.Empty;

        public (Content State, Content Output) Apply(Content state, Request input) => (input.ApplyTo(state), state);

        public string KeyOf(Request input) => input.Key;

        public bool ChangesNothing(Request input, Content observed) => input.ApplyTo(observed) == observed;
    }
}
