using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace AkkaRaft.Simulation;

/// <summary>One state of a search. Each part is the number of a value that many states share.</summary>
internal struct ClusterState : IEquatable<ClusterState>
{
    public const int ServerCount = 3;
    public const int LinkCount = 6;

    /// <summary>How many budgets there can be, and the largest one. Each has two bits.</summary>
    public const int MaxBudgets = 16;
    public const int MaxBudget = 3;

    public InlineArray3<int> Servers;

    /// <summary>What the invariants remember, such as the committed entries.</summary>
    public int Invariants;

    /// <summary>The messages in flight, as <see cref="MessageQueues"/> numbers them.</summary>
    public InlineArray6<int> Links;

    private uint _spent;

    private readonly ReadOnlySpan<byte> Bytes => MemoryMarshal.AsBytes(MemoryMarshal.CreateReadOnlySpan(in this, 1));

    public static int LinkOf(int from, int to) => (2 * from) + (to > from ? to - 1 : to);

    public static int SenderOf(int link) => link / 2;

    public static int ReceiverOf(int link) => link % 2 < SenderOf(link) ? link % 2 : (link % 2) + 1;

    public static string NameOf(int link) => $"n{SenderOf(link) + 1}>n{ReceiverOf(link) + 1}";

    public readonly int Spent(int budget) => (int)(_spent >> (2 * budget)) & MaxBudget;

    public void Spend(int budget) => _spent += 1u << (2 * budget);

    /// <summary>The state without its messages and budgets.</summary>
    public readonly ClusterState Processes() => new() { Servers = Servers, Invariants = Invariants };

    public readonly bool Equals(ClusterState other) => Bytes.SequenceEqual(other.Bytes);

    public override readonly bool Equals(object? obj) => obj is ClusterState other && Equals(other);

    public override readonly int GetHashCode() => Numbering.HashOf(Bytes);
}
