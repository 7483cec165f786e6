using System.Runtime.CompilerServices;

namespace AkkaRaft.Tables;

/// <summary>A tuple in a key. It is sorted item by item.</summary>
internal sealed class TupleShape : KeyShape
{
    /// <summary>A longer tuple has its further items in another tuple, which is its last type argument.</summary>
    private const int MaxDirectItems = 7;

    /// <summary>The items as <see cref="ITuple"/> counts them, which hides that other tuple.</summary>
    private readonly KeyShape[] _indexed;

    public TupleShape(Type type, int depth)
        : base(type, [.. type.GenericTypeArguments.Select(item => Of(item, depth))]) =>
        _indexed = Items.Length > MaxDirectItems && Items[^1] is TupleShape further ? [.. Items[..^1], .. further._indexed] : Items;

    public static bool IsTuple(Type type) => type is { IsValueType: true, IsGenericType: true } && type.IsAssignableTo(typeof(ITuple));

    public override object Read(ref ReadOnlySpan<byte> rest) => Activator.CreateInstance(Type, ReadItems(ref rest))!;

    protected override void WriteValue(object key, List<byte> bytes, KeyUse use)
    {
        var tuple = (ITuple)key;
        for (var i = 0; i < _indexed.Length; i++)
        {
            _indexed[i].Write(tuple[i], bytes, use);
        }
    }
}
