using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace AkkaRaft.Analyzers;

/// <summary>Finds the expression that a value comes from.</summary>
internal static class Origins
{
    /// <summary>Returns an expression without the conversions around it.</summary>
    public static IOperation Unconverted(IOperation value) => value is IConversionOperation cast ? Unconverted(cast.Operand) : value;

    /// <summary>Returns the initializer of a local that is never assigned again, or of a read-only field in the same file.</summary>
    public static IOperation? InitializerOf(IOperation? value) => value switch
    {
        ILocalReferenceOperation local => InitializerOfLocal(local),
        IFieldReferenceOperation { Field: { IsReadOnly: true, DeclaringSyntaxReferences.Length: 1 } field }
            when field.DeclaringSyntaxReferences[0].GetSyntax() is VariableDeclaratorSyntax { Initializer.Value: var initial }
            && initial.SyntaxTree == value.Syntax.SyntaxTree => value.SemanticModel?.GetOperation(initial),
        _ => null,
    };

    /// <summary>Returns the operations that contain an operation, from the inside out.</summary>
    public static IEnumerable<IOperation> Around(IOperation operation)
    {
        for (var outer = operation.Parent; outer is not null; outer = outer.Parent)
        {
            yield return outer;
        }
    }

    private static IOperation? InitializerOfLocal(ILocalReferenceOperation use)
    {
        var body = Around(use).Last().Descendants().ToList();
        if (body.OfType<ILocalReferenceOperation>().Any(other => IsSame(other.Local) && IsWritten(other)))
        {
            return null;
        }

        return body.OfType<IVariableDeclaratorOperation>().FirstOrDefault(declared => IsSame(declared.Symbol))?.Initializer?.Value;

        bool IsSame(ISymbol local) => SymbolEqualityComparer.Default.Equals(local, use.Local);
    }

    private static bool IsWritten(IOperation variable) => variable.Parent switch
    {
        IAssignmentOperation assignment => assignment.Target == variable,
        ITupleOperation tuple => IsWritten(tuple),
        IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } => true,
        _ => false,
    };
}
