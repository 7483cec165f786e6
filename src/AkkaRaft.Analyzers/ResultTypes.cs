using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace AkkaRaft.Analyzers;

/// <summary>
/// Decides whether a result can stand for a declared type. The server accepts another type if its JSON can be read as the declared one, so
/// a smaller number and another collection are fine.
/// </summary>
internal sealed class ResultTypes(Compilation compilation)
{
    private readonly INamedTypeSymbol? _blockingQuery = compilation.GetTypeByMetadataName("AkkaRaft.BlockingQuery");

    /// <param name="result">The static type of the result, or null for the literal <c>null</c>.</param>
    /// <param name="declared">The type in <c>IReturns</c>.</param>
    public bool MayFit(ITypeSymbol? result, ITypeSymbol declared)
    {
        if (result is null)
        {
            return !declared.IsValueType || IsNullable(declared);
        }

        result = WithoutNullable(result);
        declared = WithoutNullable(declared);
        if (IsUnknown(result) || IsUnknown(declared) || MayBe(result, declared) || MayBe(result, _blockingQuery))
        {
            return true;
        }

        // JSON has a char as a string.
        if (compilation.ClassifyConversion(result, declared) is { IsNumeric: true, IsImplicit: true })
        {
            return result.SpecialType != SpecialType.System_Char;
        }

        if (result is INamedTypeSymbol { Name: "KeyValuePair" } pair && declared is INamedTypeSymbol { Name: "KeyValuePair" } wanted)
        {
            return pair.TypeArguments.Zip(wanted.TypeArguments, MayFit).All(fits => fits);
        }

        return ElementOf(result) is { } element && ElementOf(declared) is { } declaredElement && MayFit(element, declaredElement);
    }

    private static bool IsUnknown(ITypeSymbol type) => type.TypeKind is TypeKind.Error or TypeKind.Dynamic or TypeKind.TypeParameter;

    private static bool IsNullable(ITypeSymbol type) => type.OriginalDefinition.SpecialType == SpecialType.System_Nullable_T;

    private static ITypeSymbol WithoutNullable(ITypeSymbol type) => IsNullable(type) ? ((INamedTypeSymbol)type).TypeArguments[0] : type;

    /// <summary>Returns the element type of a sequence, or null.</summary>
    /// <remarks>The result is also null for a string, which JSON does not have as a list, and for a type that contains itself.</remarks>
    private static ITypeSymbol? ElementOf(ITypeSymbol type)
    {
        var sequence = type.AllInterfaces.Append(type as INamedTypeSymbol)
            .FirstOrDefault(each => each?.OriginalDefinition.SpecialType == SpecialType.System_Collections_Generic_IEnumerable_T);
        var element = sequence?.TypeArguments[0];
        return type.SpecialType == SpecialType.System_String || SymbolEqualityComparer.Default.Equals(element, type) ? null : element;
    }

    /// <summary>Whether a value is an instance of a type, or its static type is too general to tell.</summary>
    private bool MayBe(ITypeSymbol value, ITypeSymbol? type) => type is not null && (Is(value, type) || Is(type, value));

    private bool Is(ITypeSymbol value, ITypeSymbol type) =>
        compilation.ClassifyConversion(value, type) is { IsImplicit: true } conversion
        && (conversion.IsIdentity || conversion.IsReference || conversion.IsBoxing);
}
