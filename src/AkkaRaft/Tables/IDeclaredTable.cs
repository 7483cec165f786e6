using System.Reflection;

namespace AkkaRaft.Tables;

/// <summary>A <see cref="Table{TKey, TValue}"/> of any types.</summary>
internal interface IDeclaredTable
{
    KeyCodec Keys { get; }

    Type RowType { get; }

    /// <summary>
    /// Throws if the rows have other keys than the tables in a state machine's static fields. That stops a deployment at its first server.
    /// Tables that are declared elsewhere are checked when they are used.
    /// </summary>
    static void RequireKeysOf(Type stateMachine, IRowStore rows)
    {
        // A migration may have two declarations of one table.
        foreach (var declarations in In(stateMachine).Select(table => table.Keys).GroupBy(keys => keys.Table))
        {
            var first = rows.Scan(declarations.First().All(isBackward: false)).Take(1).ToList();
            if (first is [var row] && declarations.All(keys => keys.MismatchOf(row.Key) is not null))
            {
                throw declarations.First().MismatchOf(row.Key)!;
            }
        }
    }

    /// <summary>Returns the tables in the static fields of a class and of its base classes.</summary>
    static List<IDeclaredTable> In(Type type)
    {
        try
        {
            var fields = type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
                .Where(field => field.FieldType.IsAssignableTo(typeof(IDeclaredTable)));
            var inherited = type.BaseType is { } parent ? In(parent) : [];
            return [.. fields.Select(field => field.GetValue(null)).OfType<IDeclaredTable>(), .. inherited];
        }
        catch (Exception cause) when (cause is TypeInitializationException or TargetInvocationException)
        {
            // An invalid declaration fails the commands that use it, with its own message.
            return [];
        }
    }
}
