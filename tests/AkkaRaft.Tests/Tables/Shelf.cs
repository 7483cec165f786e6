using System.Text.Json.Serialization;

namespace AkkaRaft.Tests.Tables;

[JsonDerivedType(typeof(Put), "put")]
[JsonDerivedType(typeof(PutAndThrow), "put-and-throw")]
[JsonDerivedType(typeof(Fill), "fill")]
[JsonDerivedType(typeof(CountCarelessly), "count-carelessly")]
public abstract record ShelfCommand;

/// <summary>Sets a row, and returns how many commands have been applied.</summary>
public sealed record Put(int Key, string Text) : ShelfCommand, IReturns<int>;

/// <summary>Replaces one row, removes the next, and throws.</summary>
public sealed record PutAndThrow(int Key) : ShelfCommand;

/// <summary>Sets rows to texts of 100 characters that do not compress well.</summary>
public sealed record Fill(int From, int Count) : ShelfCommand;

/// <summary>Counts all rows, and catches every exception. It returns -1 then.</summary>
public sealed record CountCarelessly : ShelfCommand, IReturns<int>;

[JsonDerivedType(typeof(Read), "read")]
[JsonDerivedType(typeof(Page), "page")]
[JsonDerivedType(typeof(CountRows), "count")]
[JsonDerivedType(typeof(Scribble), "scribble")]
public abstract record ShelfQuery;

public sealed record Read(int Key) : ShelfQuery, IReturns<string?>;

public sealed record Page(int From, int Limit) : ShelfQuery, IReturns<IEnumerable<KeyValuePair<int, Item>>>;

/// <summary>Like <see cref="CountCarelessly"/>.</summary>
public sealed record CountRows : ShelfQuery, IReturns<int>;

/// <summary>Tries to write.</summary>
public sealed record Scribble : ShelfQuery;

public sealed record Item(string Text);

/// <summary>Keeps texts in a table. Its state counts the commands, and the second version of the state machine adds 3 MB of rows.</summary>
public sealed class Shelf(int latestVersion = 1) : StateMachine<int, ShelfCommand, ShelfQuery>(0)
{
    public const int MigratedRows = 30;

    private static readonly Table<int, Item> Items = new("items");

    public override int LatestVersion => latestVersion;

    public static string TextOf(int key) => new Random(key).GetHexString(100);

    public override (int State, object? Result) Apply(int commands, ShelfCommand command)
    {
        var items = Open(Items);
        switch (command)
        {
            case Put put:
                items.Set(put.Key, new Item(put.Text));
                return (commands + 1, commands + 1);
            case PutAndThrow(var key):
                items.Set(key, new Item("half done"));
                items.Remove(key + 1);
                throw new InvalidOperationException("The command has failed.");
            case Fill fill:
                FillRows(fill.From, fill.Count);
                return (commands + 1, null);
            default:
                return (commands + 1, CountAll());
        }
    }

    public override object? Query(int commands, ShelfQuery query) => query switch
    {
        Read read => Open(Items).Get(read.Key)?.Text,
        Page page => Open(Items).Range(from: page.From, page.Limit),
        CountRows => CountAll(),
        _ => Open(Items).Remove(1),
    };

    public override int Migrate(int commands, int version)
    {
        foreach (var key in Enumerable.Range(1000, MigratedRows))
        {
            Open(Items).Set(key, new Item(new string('m', 100_000)));
        }

        return commands;
    }

    private void FillRows(int from, int count)
    {
        foreach (var key in Enumerable.Range(from, count))
        {
            Open(Items).Set(key, new Item(TextOf(key)));
        }
    }

    private int CountAll()
    {
        try
        {
            return Open(Items).Range(limit: int.MaxValue).Count();
        }
        catch (Exception)
        {
            return -1;
        }
    }
}
