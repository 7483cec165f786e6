namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>What the three hosts run.</summary>
internal sealed record Variant(Subject Subject, StateKind State)
{
    public const int Hosts = 3;
    public const int Callers = 16;

    public override string ToString() => $"{Subject}-{State}".ToLowerInvariant();
}

public enum Subject
{
    Group,
    Region,
}

public enum StateKind
{
    Immutable,
    Mutable,
}
