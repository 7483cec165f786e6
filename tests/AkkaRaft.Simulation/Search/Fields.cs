using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;

namespace AkkaRaft.Simulation;

/// <summary>Generates a method that passes each field of a type to an <see cref="Archive"/>. FieldInfo would box every value.</summary>
internal static class Fields
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, Action<Archive, object>> OfObjects = [];

    public delegate void MoveStruct<T>(Archive archive, ref T value);

    public static Action<Archive, object> OfObject(Type type) =>
        OfObjects.GetOrAdd(type, static type => Generate(type, typeof(object)).CreateDelegate<Action<Archive, object>>());

    private static DynamicMethod Generate(Type type, Type parameter)
    {
        var method = new DynamicMethod(type.Name, null, [typeof(Archive), parameter], typeof(Archive).Module, skipVisibility: true);
        var code = method.GetILGenerator();
        foreach (var field in All(type).Where(field => !CountsChanges(field)))
        {
            code.Emit(OpCodes.Ldarg_0);
            code.Emit(OpCodes.Ldarg_1);
            if (!parameter.IsByRef)
            {
                code.Emit(type.IsValueType ? OpCodes.Unbox : OpCodes.Castclass, type);
            }

            code.Emit(OpCodes.Ldflda, field);
            code.Emit(OpCodes.Call, field.FieldType.IsValueType
                ? typeof(Archive).GetMethod(nameof(Archive.Move))!.MakeGenericMethod(field.FieldType)
                : typeof(Archive).GetMethod(nameof(Archive.MoveReference))!);
        }

        code.Emit(OpCodes.Ret);
        return method;
    }

    private static IEnumerable<FieldInfo> All(Type? type) => type is null ? [] : All(type.BaseType).Concat(type.GetFields(Declared));

    /// <summary>The collections of .NET count their changes for their enumerators. That would make equal states differ.</summary>
    private static bool CountsChanges(FieldInfo field) =>
        field.Name is "version" or "_version" && field.DeclaringType!.Namespace == "System.Collections.Generic";

    public static class OfStruct<T>
    {
        public static readonly MoveStruct<T> Move = Generate(typeof(T), typeof(T).MakeByRefType()).CreateDelegate<MoveStruct<T>>();
    }
}
