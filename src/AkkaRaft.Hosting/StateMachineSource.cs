namespace AkkaRaft.Hosting;

/// <summary>Creates the first state machine eagerly, so that a missing dependency fails the host's start.</summary>
internal sealed class StateMachineSource
{
    private readonly Func<IStateMachine> _make;
    private IStateMachine? _first;

    public StateMachineSource(Func<IStateMachine> make)
    {
        _make = make;
        _first = make();
        Name = _first.GetType().Name;
        HaveSnapshots = _first is ISnapshotStateMachine;
        if (ReferenceEquals(_first, make()))
        {
            throw new InvalidOperationException(
                $"WithRaft was given the same {Name} twice: each run of the server needs a new one, with no state. Is it a singleton?");
        }
    }

    public string Name { get; }

    public bool HaveSnapshots { get; }

    public IStateMachine Next() => Interlocked.Exchange(ref _first, null) ?? _make();
}
