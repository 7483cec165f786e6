using Microsoft.CodeAnalysis;

namespace AkkaRaft.Analyzers;

/// <summary>Finds a part of a state that can be changed in place. It follows <c>JsonShape</c>, which decides that at run time.</summary>
internal sealed class StateShape
{
    /// <summary>A generic type can contain ever larger instances of itself.</summary>
    private const int MaxTypes = 500;

    private const string Serialization = "System.Text.Json.Serialization.";

    private readonly HashSet<ITypeSymbol> _visited = new(SymbolEqualityComparer.Default);

    /// <summary>Returns a clause that names the first mutable member, or null if there is none.</summary>
    public static string? WhyMutable(ITypeSymbol state) => new StateShape().Visit(state, "state");

    private string? Visit(ITypeSymbol type, string path)
    {
        if (_visited.Count == MaxTypes || !_visited.Add(type))
        {
            return null;
        }

        if (type is IArrayTypeSymbol)
        {
            return $"'{path}' is an array";
        }

        if (type is not INamedTypeSymbol named || type.TypeKind is TypeKind.Enum or TypeKind.Error || IsString(type))
        {
            return null;
        }

        if (Attributes(type, "JsonConverterAttribute").Any())
        {
            return VisitConverted(type, path);
        }

        return IsCollection(type) || IsFromFramework(type) ? VisitContainer(named, path) : VisitObject(named, path);
    }

    /// <summary>Visits a collection, a tuple or another type of the framework.</summary>
    private string? VisitContainer(INamedTypeSymbol type, string path)
    {
        // An interface such as IReadOnlyList counts as mutable, because its value is read back as a List.
        if (type.IsReferenceType && NamespaceOf(type) != "System.Collections.Immutable" && type.Name != "Tuple")
        {
            return $"'{path}' has the type {type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat)}";
        }

        var inner = IsCollection(type) ? $"{path}[]" : path;
        return FirstOf(type.TypeArguments.Select(argument => Visit(argument, inner)));
    }

    private string? VisitObject(INamedTypeSymbol type, string path)
    {
        var members = MembersOf(type).ToList();

        // A struct is copied, so only what it refers to can change.
        if (type.TypeKind == TypeKind.Class && FirstOf(members.Select(NameIfWritable)) is { } writable)
        {
            return $"'{path}.{writable}' can be assigned";
        }

        var derivedTypes = Attributes(type, "JsonDerivedTypeAttribute")
            .Select(attribute => attribute.ConstructorArguments.FirstOrDefault().Value)
            .OfType<ITypeSymbol>();
        return FirstOf(members.Where(IsStored).Select(member => VisitMember(member, path)))
            ?? FirstOf(derivedTypes.Select(derived => Visit(derived, derived.Name)));
    }

    private string? VisitMember(ISymbol member, string owner)
    {
        var type = member is IPropertySymbol property ? property.Type : ((IFieldSymbol)member).Type;
        var path = $"{owner}.{member.Name}";
        return Attributes(member, "JsonConverterAttribute").Any() ? VisitConverted(type, path) : Visit(type, path);
    }

    private static string? VisitConverted(ITypeSymbol type, string path) =>
        HasReferences(type, MaxTypes) ? $"'{path}' has a JSON converter, which may return a mutable object" : null;

    /// <summary>The depth ends the search in a struct that contains itself, which the compiler reports.</summary>
    private static bool HasReferences(ITypeSymbol type, int depth)
    {
        if (!type.IsValueType)
        {
            return !IsString(type);
        }

        var parts = IsFromFramework(type) && type is INamedTypeSymbol named
            ? named.TypeArguments
            : MembersOf(type).OfType<IFieldSymbol>().Select(field => field.Type);
        return depth == 0 || type.Name == "ImmutableArray" || parts.Any(part => HasReferences(part, depth - 1));
    }

    private static string? NameIfWritable(ISymbol member) => member switch
    {
        // The compiler names the field of a property or of a primary constructor's parameter like <Total>k__BackingField.
        IFieldSymbol { IsReadOnly: false } field => field.Name.TrimStart('<').Split('>')[0],

        // The private fields of another assembly are not visible, but a setter needs one.
        IPropertySymbol { SetMethod.IsInitOnly: false, DeclaringSyntaxReferences.IsEmpty: true } => member.Name,
        _ => null,
    };

    private static bool IsStored(ISymbol member) =>
        member is IFieldSymbol or IPropertySymbol { IsIndexer: false, GetMethod: not null }
        && (member.DeclaredAccessibility == Accessibility.Public || Attributes(member, "JsonIncludeAttribute").Any())
        && !Attributes(member, "JsonIgnoreAttribute").Any(IgnoresAlways);

    private static bool IgnoresAlways(AttributeData ignore)
    {
        const int always = 1;
        return ignore.NamedArguments.All(condition => condition.Value.Value is always);
    }

    private static IEnumerable<ISymbol> MembersOf(ITypeSymbol? type) =>
        type is null ? [] : type.GetMembers().Where(member => !member.IsStatic).Concat(MembersOf(type.BaseType));

    private static IEnumerable<AttributeData> Attributes(ISymbol symbol, string name) =>
        symbol.GetAttributes().Where(attribute => attribute.AttributeClass?.ToDisplayString() == Serialization + name);

    private static bool IsString(ITypeSymbol type) => type.SpecialType == SpecialType.System_String;

    private static bool IsCollection(ITypeSymbol type) =>
        type.AllInterfaces.Any(implemented => implemented.SpecialType == SpecialType.System_Collections_IEnumerable);

    private static bool IsFromFramework(ITypeSymbol type) => NamespaceOf(type).Split('.')[0] == "System";

    private static string NamespaceOf(ITypeSymbol type) => type.ContainingNamespace?.ToDisplayString() ?? "";

    private static string? FirstOf(IEnumerable<string?> findings) => findings.FirstOrDefault(finding => finding is not null);
}
