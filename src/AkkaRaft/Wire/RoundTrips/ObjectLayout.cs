using System.CodeDom.Compiler;
using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>Hashes the fields of an object, or those that a user's collection has in addition to its items.</summary>
internal sealed class ObjectLayout : Layout
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly | BindingFlags.IgnoreCase;

    private readonly Member[] _members;
    private readonly bool _isMutable;
    private readonly bool _usesHashCode;
    private readonly Trait? _subclass;

    public ObjectLayout(Type type, Slot slot)
        : base(type)
    {
        var isCollection = type.IsAssignableTo(typeof(IEnumerable));
        var fields = JsonShape.FieldsOf(type)
            .Where(field => !IsIgnored(field, slot) && !(isCollection && JsonShape.IsOfFramework(field.DeclaringType!))).ToList();

        // A library's type may keep a cache in a private field, which its user cannot mark. If the type says itself what its value is,
        // its hash code stands for those fields.
        _usesHashCode = IsOfLibrary(type) && HasOwnEquality(type) && fields.RemoveAll(MayBeCache) > 0;
        _isMutable = !type.IsValueType && fields.Exists(field => !field.IsInitOnly);
        _subclass = type == slot.Declared || slot.IsProven || isCollection ? null : Trait.Is(type, slot.Declared);

        var exact = slot.IsProven && !isCollection ? JsonProof.ExactFieldsOf(type) : [];
        _members =
        [
            .. fields.Select(field => new Member(field, slot.Part(field.FieldType, exact.Contains(field)), AdviceFor(field, slot)))
                .Where(member => !member.Slot.IsPlain),
        ];
    }

    public override bool HasParts => _members.Length > 0;

    public override bool IsMutable(object value) => _isMutable;

    public override ulong Hash(object value, Place place, Fingerprint fingerprint)
    {
        if (_subclass is not null)
        {
            fingerprint.Note(_subclass, place);
        }

        var hash = TypeHash;
        for (var i = 0; i < _members.Length; i++)
        {
            var member = _members[i];
            hash = Fingerprint.Mix(hash, fingerprint.Visit(member.Read(value), member.Slot, place.Child(member.Step, i, member.Advice)));
        }

        if (_usesHashCode)
        {
            var code = (ulong)value.GetHashCode();
            place.Child(".GetHashCode()", _members.Length, "Give equal values one hash code, and store all that it covers").Add(code);
            hash = Fingerprint.Mix(hash, code);
        }

        return hash;
    }

    /// <summary>Whether the user has told the serializer to leave a field out.</summary>
    private static bool IsIgnored(FieldInfo field, Slot slot) =>
        MembersOf(field).SelectMany(member => member.GetCustomAttributes()).Any(mark => mark switch
        {
            JsonIgnoreAttribute json => json.Condition == JsonIgnoreCondition.Always,
            NonSerializedAttribute => slot.Use == ValueUse.ForeignMessage || MayBeCache(field),

            // We cannot know which attribute another serializer obeys. They have names such as IgnoreMember and ProtoIgnore.
            _ => slot.Use == ValueUse.ForeignMessage && mark.GetType().Name is var name
                && (name.StartsWith("Ignore", StringComparison.Ordinal) || name.EndsWith("IgnoreAttribute", StringComparison.Ordinal)),
        });

    /// <summary>Whether a field is hidden, and can be filled after the constructor has run.</summary>
    private static bool MayBeCache(FieldInfo field) =>
        !(field.IsInitOnly && (field.FieldType.IsValueType || field.FieldType == typeof(string)))
        && !MembersOf(field).Any(member => member is FieldInfo { IsPublic: true } or PropertyInfo { GetMethod.IsPublic: true }
            || member.IsDefined(typeof(JsonIncludeAttribute)));

    /// <summary>Whether a type is generated, or comes from an assembly that knows nothing of AkkaRaft.</summary>
    private static bool IsOfLibrary(Type type) => type.IsDefined(typeof(GeneratedCodeAttribute), inherit: false)
        || type.Assembly.GetReferencedAssemblies().All(reference => reference.Name != typeof(RaftJson).Assembly.GetName().Name);

    /// <summary>Returns a field, and the property that it backs.</summary>
    private static IEnumerable<MemberInfo> MembersOf(FieldInfo field) =>
        field.DeclaringType!.GetMember(JsonShape.MemberOf(field), MemberTypes.Property, Declared).Append(field);

    private static bool HasOwnEquality(Type type) => type.GetMethod(nameof(GetHashCode), Type.EmptyTypes) is { } method
        && !JsonShape.IsOfFramework(method.DeclaringType!) && !method.IsDefined(typeof(CompilerGeneratedAttribute));

    private string AdviceFor(FieldInfo field, Slot slot)
    {
        var name = JsonShape.NameOf(Type);
        var zeros = (Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType) == typeof(decimal) ? "Trailing zeros count. " : "";
        if (slot.Use == ValueUse.ForeignMessage)
        {
            return $"{zeros}Make the serializer of {name} store it as it is. If it is only a cache, mark it with [IgnoreDataMember]";
        }

        return Type.IsAssignableTo(typeof(IEnumerable))
            ? $"JSON stores only the items of a collection. Make {name} a class that has the collection as a member"
            : $"{zeros}Make the constructor, setter or converter of {name} keep it as it is, and compute values in a static method."
                + " If it is only a cache, mark it with [JsonIgnore]";
    }

    private sealed class Member(FieldInfo field, Slot slot, string advice)
    {
        /// <summary>A getter that the user has written, and that a serializer calls. It may fill the field at its first call.</summary>
        private readonly MethodInfo? _getter = MembersOf(field).OfType<PropertyInfo>()
            .Where(property => property is { GetMethod.IsPublic: true, CanWrite: true } && property.GetIndexParameters().Length == 0)
            .Select(property => property.GetMethod!).FirstOrDefault(getter => !getter.IsDefined(typeof(CompilerGeneratedAttribute)));

        public string Step { get; } = $".{NameOf(field)}";

        public Slot Slot => slot;

        public string Advice => advice;

        public object? Read(object owner)
        {
            _getter?.Invoke(owner, BindingFlags.DoNotWrapExceptions, binder: null, parameters: null, culture: null);
            return field.GetValue(owner);
        }

        private static string NameOf(FieldInfo field) =>
            MembersOf(field).First() is PropertyInfo property ? property.Name : field.Name.Split('>')[0].TrimStart('<');
    }
}
