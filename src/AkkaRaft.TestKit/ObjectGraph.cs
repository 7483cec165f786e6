using System.Collections.Concurrent;
using System.Reflection;
using AkkaRaft.Tables;

namespace AkkaRaft.TestKit;

/// <summary>Finds the data that an object refers to. It reads fields, so it needs no list of collections.</summary>
internal static class ObjectGraph
{
    public const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly string[] Libraries = ["System", "Microsoft", "Akka", "Xunit"];
    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = new();

    /// <summary>Whether a value can contain data of a state machine, and is not a part of the server or the spec.</summary>
    public static bool IsData(object value) =>
        value is not (Delegate or RaftTestKitBase or IStateMachineContext or TableState) && CanReferToObjects(value.GetType());

    /// <summary>Returns the fields that can lead to data, without those that the type inherits.</summary>
    public static FieldInfo[] FieldsOf(Type type) => Fields.GetOrAdd(
        type, static each => HoldsData(each) ? [.. each.GetFields(Declared).Where(field => CanReferToObjects(field.FieldType))] : []);

    /// <summary>Adds a value and all the data that it refers to. Other threads may change that data meanwhile.</summary>
    public static void Collect(object root, HashSet<object> found)
    {
        var pending = new Stack<object?>([root]);
        while (pending.TryPop(out var value))
        {
            if (value is null || !IsData(value) || !found.Add(value))
            {
                continue;
            }

            foreach (var item in value as Array ?? Array.Empty<object>())
            {
                pending.Push(item);
            }

            for (var level = value.GetType(); level is not null; level = level.BaseType)
            {
                foreach (var field in FieldsOf(level))
                {
                    pending.Push(field.GetValue(value));
                }
            }
        }
    }

    /// <summary>
    /// A library can hold the user's data only in a generic type or in a collection. Its other types, such as loggers and actor references,
    /// lead to the whole process.
    /// </summary>
    private static bool HoldsData(Type type) =>
        type.IsGenericType || type.Namespace?.Split('.') is ["System", "Collections", ..]
        || !Libraries.Contains(type.Namespace?.Split('.')[0]);

    private static bool CanReferToObjects(Type type) => type.IsArray
        ? CanReferToObjects(type.GetElementType()!)
        : !(type.IsPrimitive || type.IsEnum || type.IsPointer || type.IsFunctionPointer || type == typeof(string));
}
