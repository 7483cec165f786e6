using System.Security.Cryptography;
using System.Text.Json.Serialization;
using AkkaRaft.Tables;

namespace AkkaRaft.EndToEnd.Tables;

/// <summary>What the rows of a <see cref="Warehouse"/> are after a number of steps, up to the next page.</summary>
internal sealed record Inventory(long Steps, int Rows, string Checksum, long? NextKey);

/// <summary>
/// A state machine with rows of 1,000 random bytes. Each command is a step, and returns the number of steps. A replaced row
/// depends on its former value, so a wrong read shows in all later states.
/// </summary>
internal sealed class Warehouse() : StateMachine<Warehouse.Progress, Warehouse.Step, Warehouse.TakeInventory>(new Progress(0, 0))
{
    public const int RowBytes = 1000;

    private const int PageRows = 20_000;

    private static readonly Table<long, byte[]> Boxes = new("boxes");

    /// <summary>Returns what tables in memory hold after these steps.</summary>
    public static Inventory InMemoryAfter(IEnumerable<Step> steps)
    {
        using var tables = new TableState(new MemoryRows());
        using var call = tables.Begin(TableAccess.Migration);
        var boxes = new TableRows<long, byte[]>(Boxes, tables);
        var end = steps.Aggregate(new Progress(0, 0), (progress, step) => Run(progress, step, boxes));
        var inventory = InventoryOf(end, boxes, before: null);
        while (inventory.NextKey is not null)
        {
            inventory = InventoryOf(end, boxes, inventory);
        }

        return inventory;
    }

    /// <summary>Reads all pages, from one server or from the leader. Nobody may write meanwhile.</summary>
    public static async Task<Inventory> InventoryAsync(RaftClient client, string? contact = null)
    {
        var consistency = contact is null ? Consistency.Linearizable : Consistency.LinearizableLocal;
        var inventory = await client.QueryAsync(new TakeInventory(Before: null), consistency, contact);
        while (inventory.NextKey is not null)
        {
            inventory = await client.QueryAsync(new TakeInventory(inventory), consistency, contact);
        }

        return inventory;
    }

    public override (Progress State, object? Result) Apply(Progress state, Step command)
    {
        var next = Run(state, command, Open(Boxes));
        return (next, next.Steps);
    }

    public override object? Query(Progress state, TakeInventory query) => InventoryOf(state, Open(Boxes), query.Before);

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

    private static Inventory InventoryOf(Progress progress, TableRows<long, byte[]> boxes, Inventory? before)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(Convert.FromHexString(before?.Checksum ?? ""));
        var rows = 0;
        long? next = null;
        foreach (var (key, value) in boxes.Range(from: before?.NextKey ?? long.MinValue, PageRows))
        {
            hash.AppendData(BitConverter.GetBytes(key));
            hash.AppendData(value);
            rows++;
            next = rows == PageRows ? key + 1 : null;
        }

        return new Inventory(progress.Steps, (before?.Rows ?? 0) + rows, Convert.ToHexString(hash.GetHashAndReset()), next);
    }

    internal sealed record Progress(long Steps, long AddedRows);

    [JsonDerivedType(typeof(Step), "step")]
    internal record Step(int NewRows) : IReturns<long>;

    [JsonDerivedType(typeof(TakeInventory), "inventory")]
    internal record TakeInventory(Inventory? Before) : IReturns<Inventory>;
}
