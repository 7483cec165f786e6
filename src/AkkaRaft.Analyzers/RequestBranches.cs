using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace AkkaRaft.Analyzers;

/// <summary>Finds out which commands or queries a branch of <c>Apply</c> or <c>Query</c> handles.</summary>
/// <param name="request">The parameter with the command or query.</param>
internal sealed class RequestBranches(IParameterSymbol request)
{
    /// <summary>Returns the types that the innermost test of the request lets through. A default branch has none.</summary>
    public IReadOnlyList<ITypeSymbol> TypesAt(IOperation operation)
    {
        var types = operation.Parent switch
        {
            null => [request.Type],
            ISwitchExpressionArmOperation { Parent: ISwitchExpressionOperation choice } arm => Matched(choice.Value, arm.Pattern),
            ISwitchCaseOperation { Parent: ISwitchOperation choice } section => Matched(choice.Value, section),
            IConditionalOperation choice => Tested(choice.Condition, isTrue: operation == choice.WhenTrue),
            _ => null,
        };
        return types ?? TypesAt(operation.Parent!);
    }

    private static ITypeSymbol[] TypesOf(IPatternOperation? pattern) => pattern switch
    {
        IBinaryPatternOperation { OperatorKind: BinaryOperatorKind.Or } either =>
            [.. TypesOf(either.LeftPattern), .. TypesOf(either.RightPattern)],
        IBinaryPatternOperation both => [both.NarrowedType],
        ITypePatternOperation or IRecursivePatternOperation or IDeclarationPatternOperation { MatchesNull: false } =>
            [pattern.NarrowedType],
        _ => [],
    };

    /// <summary>
    /// Returns the types of the request that a condition lets through. Like the methods below, it returns null if the test is not about the
    /// request.
    /// </summary>
    private ITypeSymbol[]? Tested(IOperation condition, bool isTrue) => condition switch
    {
        IUnaryOperation { OperatorKind: UnaryOperatorKind.Not } negation => Tested(negation.Operand, !isTrue),
        IBinaryOperation { OperatorKind: BinaryOperatorKind.ConditionalAnd } both when isTrue =>
            Tested(both.RightOperand, isTrue) ?? Tested(both.LeftOperand, isTrue),
        IBinaryOperation { OperatorKind: BinaryOperatorKind.ConditionalOr } either when !isTrue =>
            Tested(either.RightOperand, isTrue) ?? Tested(either.LeftOperand, isTrue),
        IIsTypeOperation test when isTrue && IsRequest(test.ValueOperand) => [test.TypeOperand],
        IIsPatternOperation { Pattern: INegatedPatternOperation negation } test when !isTrue => Matched(test.Value, negation.Pattern),
        IIsPatternOperation test when isTrue => Matched(test.Value, test.Pattern),
        _ => null,
    };

    private ITypeSymbol[]? Matched(IOperation value, ISwitchCaseOperation section)
    {
        var labels = section.Clauses.Select(clause => Matched(value, (clause as IPatternCaseClauseOperation)?.Pattern)).ToList();
        return labels.Contains(null) ? null : [.. labels.SelectMany(types => types!)];
    }

    private ITypeSymbol[]? Matched(IOperation value, IPatternOperation? pattern)
    {
        if (value is not ITupleOperation tuple)
        {
            return IsRequest(value) ? TypesOf(pattern) : null;
        }

        var place = tuple.Elements.ToList().FindIndex(IsRequest);
        return place < 0 ? null : TypesOf((pattern as IRecursivePatternOperation)?.DeconstructionSubpatterns.ElementAtOrDefault(place));
    }

    private bool IsRequest(IOperation value) => value switch
    {
        IConversionOperation conversion => IsRequest(conversion.Operand),
        IParameterReferenceOperation reference => SymbolEqualityComparer.Default.Equals(reference.Parameter, request),
        _ => false,
    };
}
