using AkkaRaft.KeyValue.Proto;
using static AkkaRaft.KeyValue.Proto.Compare.Types;

namespace AkkaRaft.KeyValue;

/// <summary>How a <see cref="KeyCondition"/> compares the stored value with the given value.</summary>
public enum KeyComparison
{
    /// <summary>The values are equal.</summary>
    Equal,

    /// <summary>The stored value is greater.</summary>
    Greater,

    /// <summary>The stored value is less.</summary>
    Less,

    /// <summary>The values differ.</summary>
    NotEqual,
}

/// <summary>A condition of a transaction. For a missing key, all numbers are 0 and every comparison of the value is false.</summary>
public sealed class KeyCondition
{
    private KeyCondition(ValueBytes key, KeyComparison comparison, CompareTarget target, Compare operand) =>
        Message = new Compare(operand) { Key = key.ToByteString(), Result = (CompareResult)comparison, Target = target };

    internal Compare Message { get; }

    /// <summary>Compares a key's value byte by byte.</summary>
    public static KeyCondition Value(ValueBytes key, ValueBytes value, KeyComparison comparison = default) =>
        new(key, comparison, CompareTarget.Value, new() { Value = value.ToByteString() });

    /// <summary>Compares how many times a key was set since it was created.</summary>
    public static KeyCondition Version(ValueBytes key, long version, KeyComparison comparison = default) =>
        new(key, comparison, CompareTarget.Version, new() { Version = version });

    /// <summary>Compares the revision of a key's last change.</summary>
    public static KeyCondition Revision(ValueBytes key, long revision, KeyComparison comparison = default) =>
        new(key, comparison, CompareTarget.Mod, new() { ModRevision = revision });

    /// <summary>Compares the revision that created a key.</summary>
    public static KeyCondition CreateRevision(ValueBytes key, long revision, KeyComparison comparison = default) =>
        new(key, comparison, CompareTarget.Create, new() { CreateRevision = revision });

    /// <summary>Compares the lease that a key is attached to.</summary>
    public static KeyCondition Lease(ValueBytes key, long lease, KeyComparison comparison = default) =>
        new(key, comparison, CompareTarget.Lease, new() { Lease = lease });
}
