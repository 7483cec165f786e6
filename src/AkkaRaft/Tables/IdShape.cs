using System.Reflection;
using System.Runtime.CompilerServices;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Tables;

/// <summary>
/// A record in a key, such as <c>record struct TenantId(Guid Value)</c>. Its items are the parameters of its constructor, in their order.
/// </summary>
/// <remarks>
/// Reflection cannot tell whether a constructor keeps its arguments as they are. So each id is built again from its items, and compared.
/// </remarks>
internal sealed class IdShape : KeyShape
{
    /// <summary>Stops at a record that contains itself. Real ids have two or three levels.</summary>
    private const int MaxDepth = 16;

    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly string _name;
    private readonly ConstructorInfo _constructor;
    private readonly MemberInfo[] _members;
    private readonly FieldInfo[] _fields;

    private IdShape(Type type, ConstructorInfo constructor, int depth)
        : base(type, [.. constructor.GetParameters().Select(parameter => Of(parameter.ParameterType, depth + 1))])
    {
        _name = JsonShape.NameOf(type);
        _constructor = constructor;
        _members = [.. constructor.GetParameters().Select(parameter => MemberFor(type, parameter)!)];
        _fields = [.. JsonShape.FieldsOf(type)];
    }

    /// <summary>Records have no marker, but the compiler gives each of them this method.</summary>
    public static bool IsRecord(Type type) => type.GetMember("PrintMembers", Instance).Length > 0;

    public static IdShape Create(Type type, int depth)
    {
        var name = JsonShape.NameOf(type);
        if (depth >= MaxDepth)
        {
            throw new NotSupportedException($"{name} contains itself, or is inside {MaxDepth} other records. Use a flat record");
        }

        if (!type.IsSealed)
        {
            throw new NotSupportedException($"{name} is not sealed, so a key could be of a derived type. Use a sealed record");
        }

        if (HasOwnEquals(type))
        {
            throw new NotSupportedException(
                $"{name} has its own Equals, so equal keys could have different rows. Remove it, and normalize in the constructor");
        }

        return new IdShape(type, ConstructorOf(type), depth);
    }

    public override object Read(ref ReadOnlySpan<byte> rest)
    {
        var items = ReadItems(ref rest);
        var id = Build(items);

        // The row may be older than this constructor. A changed key would not find its row again.
        return ItemsOf(id).SequenceEqual(items) ? id : throw new NotSupportedException($"the constructor of {_name} changes it");
    }

    protected override void WriteValue(object key, List<byte> bytes, KeyUse use)
    {
        var items = ItemsOf(key);
        for (var i = 0; i < items.Length; i++)
        {
            Items[i].Write(items[i], bytes, use);
        }

        if (use != KeyUse.Bound)
        {
            RequireSame(key, Build(items), use);
        }
    }

    private static bool HasOwnEquals(Type? type) => type is not null && IsRecord(type)
        && (type.GetMethod(nameof(Equals), [type])?.IsDefined(typeof(CompilerGeneratedAttribute)) != true || HasOwnEquals(type.BaseType));

    /// <summary>Returns the longest constructor whose parameters are all members. Others may parse a text, or fill in a default.</summary>
    private static ConstructorInfo ConstructorOf(Type type)
    {
        var longest = type.GetConstructors(Instance)
            .Where(constructor => constructor.GetParameters().All(parameter => MemberFor(type, parameter) is not null))
            .GroupBy(constructor => constructor.GetParameters().Length)
            .MaxBy(group => group.Key);
        return longest is { Key: > 0 } && longest.Count() == 1
            ? longest.Single()
            : throw new NotSupportedException(
                $"{JsonShape.NameOf(type)} needs one constructor whose parameters have the names and types of its members."
                + " Declare it like record struct TenantId(Guid Value)");
    }

    private static MemberInfo? MemberFor(Type type, ParameterInfo parameter) => type
        .GetMember(parameter.Name ?? "", MemberTypes.Property | MemberTypes.Field, Instance | BindingFlags.IgnoreCase)
        .OrderByDescending(member => member.Name == parameter.Name)
        .ThenBy(member => member.Name, StringComparer.Ordinal)
        .FirstOrDefault(member => TypeOf(member) == parameter.ParameterType);

    private static Type? TypeOf(MemberInfo member) => member switch
    {
        PropertyInfo { CanRead: true } property => property.PropertyType,
        FieldInfo field => field.FieldType,
        _ => null,
    };

    /// <summary>Returns Value for <c>&lt;Value&gt;k__BackingField</c>.</summary>
    private static string NameOf(FieldInfo field) => field.Name.TrimStart('<').Split('>')[0];

    /// <summary>Whether an exception comes from the id's own code. A lack of memory does not: other servers may have enough.</summary>
    private static bool IsFromId(TargetInvocationException failure) => failure.InnerException is not (null or OutOfMemoryException);

    /// <summary>Keeps only the type of the exception, because a validation often puts the value into its message.</summary>
    private static NotSupportedException Thrown(string thrower, TargetInvocationException failure) =>
        new($"{thrower} throws {failure.InnerException!.GetType().Name} for it");

    private object?[] ItemsOf(object id)
    {
        var items = new object?[_members.Length];
        try
        {
            for (var i = 0; i < items.Length; i++)
            {
                items[i] = _members[i] is PropertyInfo property ? property.GetValue(id) : ((FieldInfo)_members[i]).GetValue(id);
            }
        }
        catch (TargetInvocationException failure) when (IsFromId(failure))
        {
            throw Thrown($"a property of {_name}", failure);
        }

        return items;
    }

    private object Build(object?[] items)
    {
        try
        {
            return _constructor.Invoke(items);
        }
        catch (TargetInvocationException failure) when (IsFromId(failure))
        {
            throw Thrown($"the constructor of {_name}", failure);
        }
    }

    private void RequireSame(object id, object rebuilt, KeyUse use)
    {
        foreach (var field in _fields)
        {
            var isSame = (field.GetValue(id), field.GetValue(rebuilt)) switch
            {
                (DateTimeOffset before, DateTimeOffset after) when use == KeyUse.Store => before.EqualsExact(after),
                var (before, after) => Equals(before, after),
            };
            if (!isSame)
            {
                throw new NotSupportedException(
                    $"{_name}.{NameOf(field)} would come back changed. A table stores the parameters of the constructor, and calls it"
                    + " again to read them. Make that member a parameter, and create the key with a constructor that keeps its value");
            }
        }
    }
}
