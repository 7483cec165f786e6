using Microsoft.CodeAnalysis;

namespace AkkaRaft.Analyzers;

/// <summary>Finds a part of a state that can be changed in place. It follows <c>FieldShape</c>, which decides that at run time.</summary>
internal sealed class StateShape
{
    // A generic type can contain ever larger instances of itself.
    private const int MaxTypes = 500;

    private const string Serialization = "System.Text.Json.Serialization.";

    private static readonly string[] ImmutableClasses = ["Tuple", "Uri", "Version"];

    /// <summary>The structs of the framework that are views of an array. Their private fields are not visible here.</summary>
    private static readonly string[] Views = ["Memory", "ReadOnlyMemory", "ArraySegment", "ReadOnlySequence"];

    private readonly HashSet<ITypeSymbol> _visited = new(SymbolEqualityComparer.Default);

    /// <summary>The fields that are not stored member by member, and so may hold any subclass of their types.</summary>
    private readonly Queue<(ITypeSymbol Type, string Path)> _hidden = new();
    private bool _isInHidden;

    /// <summary>Returns a clause that names the first mutable member, or null if there is none.</summary>
    public static string? WhyMutable(ITypeSymbol state)
    {
        var shape = new StateShape();
        return shape.Visit(state, "state") ?? shape.VisitHidden();
    }

    /// <summary>
    /// Visits the fields that are not stored member by member. They come last, because a type that is also stored somewhere need not be
    /// sealed.
    /// </summary>
    private string? VisitHidden()
    {
        _isInHidden = true;
        while (_hidden.Count > 0)
        {
            var (type, path) = _hidden.Dequeue();
            if (Visit(type, path) is { } why)
            {
                return why;
            }
        }

        return null;
    }

    private string? Visit(ITypeSymbol type, string path)
    {
        if (!_isInHidden && HasConverter(type))
        {
            _hidden.Enqueue((type, path));
            return null;
        }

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

        if (IsFromFramework(type))
        {
            return VisitContainer(named, path);
        }

        // A collection of the user's is not stored member by member either.
        var mayBeSubclass = !type.IsSealed && (_isInHidden || IsCollection(type));
        return mayBeSubclass ? $"{HasType(named, path)}, which is not sealed" : VisitObject(named, path);
    }

    /// <summary>Visits a collection, a tuple or another type of the framework.</summary>
    private string? VisitContainer(INamedTypeSymbol type, string path)
    {
        if (IsMutableContainer(type))
        {
            return HasType(type, path);
        }

        var inner = IsCollection(type) ? $"{path}[]" : path;
        return FirstOf(type.TypeArguments.Select(argument => Visit(argument, inner)));
    }

    private string? VisitObject(INamedTypeSymbol type, string path)
    {
        if (type.TypeKind == TypeKind.Delegate || InheritsCollection(type))
        {
            return HasType(type, path);
        }

        var members = MembersOf(type).ToList();

        // A struct is copied, so only what it refers to can change.
        if (type.TypeKind == TypeKind.Class && FirstOf(members.Select(NameIfWritable)) is { } writable)
        {
            return $"'{path}.{writable}' can be assigned";
        }

        foreach (var field in members.OfType<IFieldSymbol>())
        {
            _hidden.Enqueue((field.Type, $"{path}.{NameOf(field)}"));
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
        return HasConverter(member) ? null : Visit(type, $"{owner}.{member.Name}");
    }

    /// <summary>Whether a type of the framework can be changed in place.</summary>
    /// <remarks>An interface such as IReadOnlyList counts as mutable, because its value is read back as a List.</remarks>
    private static bool IsMutableContainer(INamedTypeSymbol type)
    {
        if (NamespaceOf(type) is "System.Collections.Immutable" or "System.Collections.Frozen")
        {
            // The nested types are builders and enumerators.
            return type.ContainingType is not null;
        }

        return type.IsValueType ? Views.Contains(type.Name) : !ImmutableClasses.Contains(type.Name);
    }

    private static bool InheritsCollection(ITypeSymbol type) =>
        type.BaseType is { } parent && IsCollection(parent) && (IsFromFramework(parent) || InheritsCollection(parent));

    private static string HasType(INamedTypeSymbol type, string path) =>
        $"'{path}' has the type {type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat)}";

    private static bool HasConverter(ISymbol symbol) => Attributes(symbol, "JsonConverterAttribute").Any();

    /// <summary>Returns the name that the source has for a field.</summary>
    /// <remarks>The compiler names the field of a property or of a primary constructor's parameter like <c>&lt;Total&gt;P</c>.</remarks>
    private static string NameOf(IFieldSymbol field) => field.Name.TrimStart('<').Split('>')[0];

    private static string? NameIfWritable(ISymbol member) => member switch
    {
        IFieldSymbol { IsReadOnly: false } field => NameOf(field),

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
