namespace AkkaRaft.Node.Dashboard;

/// <summary>The full desired state of a node, plus an optional one-time action.</summary>
internal sealed record NodeOrder
{
    public bool Watched { get; init; }

    public IReadOnlyList<string> CutOff { get; init; } = [];

    /// <summary>The speed of protocol time: 1 is real time, 0 is paused.</summary>
    public double Speed { get; init; } = 1;

    /// <summary>If positive, advances protocol time by this much at <see cref="StepSpeed"/>, then pauses.</summary>
    public double StepMilliseconds { get; init; }

    public double StepSpeed { get; init; }

    public ProposedValue? Propose { get; init; }
}

internal sealed record ProposedValue(string Key, string Value);
