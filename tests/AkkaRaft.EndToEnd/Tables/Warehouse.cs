using System.Security.Cryptography;
using System.Text.Json.Serialization;
using AkkaRaft.Tables;

namespace AkkaRaft.EndToEnd.Tables;

/// <summary>What the rows of a <see cref="Warehouse"/> are after a number of steps.</summary>
internal sealed record Inventory(long Steps, int Rows, string Checksum);

/// <summary>
/// A state machine with rows of 1,000 random bytes. Each command is a step, and returns the number of steps. A replaced row
/// depends on its former value, so a wrong read shows in all later states.
/// </summary>
internal sealed class Warehouse() : StateMachine<Warehouse.Progress, Warehouse.Step, Warehouse.TakeInventory>(new Progress(0, 0))
{
    public const int RowBytes = 1000;

    private static readonly Table<long, byte[]> Boxes = new("boxes");

    /// <summary>Returns what tables in memory hold after these steps.</summary>
    public static Inventory InMemoryAfter(IEnumerable<Step> steps)
    {
        using var tables = new TableState(new MemoryRows());
        using var call = tables.Begin(TableAccess.Migration);
        var boxes = new TableRows<long, byte[]>(Boxes, tables);
        return InventoryOf(steps.Aggregate(new Progress(0, 0), (progress, step) => Run(progress, step, boxes)), boxes);
    }

    public override (Progress State, object? Result) Apply(Progress state, Step command)
    {
        var next = Run(state, command, Open(Boxes));
        return (next, next.Steps);
    }

    public override object? Query(Progress state, TakeInventory query) => InventoryOf(state, Open(Boxes));

    /// <summary>Adds rows, and then replaces one and removes another.</summary>
    private static Progress Run(Progress progress, Step step, TableRows<long, byte[]> boxes)
    {
        var random = new Random((int)progress.Steps);
        var added = progress.AddedRows + step.NewRows;
        for (var key = progress.AddedRows; key < added; key++)
        {
            boxes.Set(key, Noise(random));
        }

        var replaced = random.NextInt64(added);
        boxes.Set(replaced, [.. SHA256.HashData(boxes.Get(replaced) ?? []), .. Noise(random)]);
        boxes.Remove(random.NextInt64(added));
        return new Progress(progress.Steps + 1, added);
    }

    private static byte[] Noise(Random random)
    {
        var bytes = new byte[RowBytes];
        random.NextBytes(bytes);
        return bytes;
    }

    private static Inventory InventoryOf(Progress progress, TableRows<long, byte[]> boxes)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var rows = 0;
        foreach (var (key, value) in boxes.Range(limit: int.MaxValue))
        {
            hash.AppendData(BitConverter.GetBytes(key));
            hash.AppendData(value);
            rows++;
        }

        return new Inventory(progress.Steps, rows, Convert.ToHexString(hash.GetHashAndReset()));
    }

    internal sealed record Progress(long Steps, long AddedRows);

    [JsonDerivedType(typeof(Step), "step")]
    internal record Step(int NewRows) : IReturns<long>;

    [JsonDerivedType(typeof(TakeInventory), "inventory")]
    internal record TakeInventory : IReturns<Inventory>;
}
