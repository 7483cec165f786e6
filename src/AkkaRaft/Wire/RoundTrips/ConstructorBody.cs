using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Metadata;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>
/// Reads a constructor's IL to see whether it only stores its arguments, as that of a positional record does. Reflection alone cannot tell
/// such a record from one that declares <c>Amount { get; } = Amount * 1.2m</c>.
/// </summary>
internal static class ConstructorBody
{
    /// <summary>Stands for <c>this</c> among the positions of the parameters.</summary>
    private const int This = -1;

    /// <summary>
    /// Returns the position of the parameter that each field gets. Returns null if the constructor does anything but that, and pass its
    /// arguments on to another such constructor.
    /// </summary>
    public static Dictionary<FieldInfo, int>? ArgumentsOf(ConstructorInfo constructor)
    {
        var owner = constructor.DeclaringType!;
        if (owner == typeof(object))
        {
            return [];
        }

        Dictionary<FieldInfo, int> fields = [];
        List<int> loaded = [];
        ReadOnlySpan<byte> code = constructor.GetMethodBody()?.GetILAsByteArray();
        while (!code.IsEmpty)
        {
            var instruction = (ILOpCode)code[0];
            code = code[1..];
            switch (instruction)
            {
                case ILOpCode.Nop:
                    break;
                case >= ILOpCode.Ldarg_0 and <= ILOpCode.Ldarg_3:
                    loaded.Add(instruction - ILOpCode.Ldarg_0 + This);
                    break;
                case ILOpCode.Ldarg_s:
                    loaded.Add(code[0] + This);
                    code = code[1..];
                    break;
                case ILOpCode.Stfld when loaded is [This, var position]:
                    fields[(FieldInfo)TakeMember(ref code, owner)] = position;
                    loaded.Clear();
                    break;
                case ILOpCode.Call when loaded is [This, ..]:
                    if (TakeMember(ref code, owner) is not ConstructorInfo next || ArgumentsOf(next) is not { } passedOn)
                    {
                        return null;
                    }

                    foreach (var (field, parameter) in passedOn)
                    {
                        fields[field] = loaded[parameter - This];
                    }

                    loaded.Clear();
                    break;
                case ILOpCode.Ret:
                    return fields;
                default:
                    return null;
            }
        }

        return null;
    }

    private static MemberInfo TakeMember(ref ReadOnlySpan<byte> code, Type owner)
    {
        var token = BinaryPrimitives.ReadInt32LittleEndian(code);
        code = code[sizeof(int)..];
        return owner.Module.ResolveMember(token, owner.GenericTypeArguments, genericMethodArguments: null)!;
    }
}
