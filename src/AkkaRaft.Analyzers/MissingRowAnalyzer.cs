using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace AkkaRaft.Analyzers;

/// <summary>Refuses code that expects null from <c>Get</c> in a table of a value type, where a missing row is the default value.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class MissingRowAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor NeverNull = new(
        "RAFT016", "Get never returns null for a value type",
        "For a missing row, Get returns the default of '{0}' and never null, so this code cannot detect one. Use Find or TryGet.",
        "Usage", DiagnosticSeverity.Error, isEnabledByDefault: true);

    /// <inheritdoc />
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => [NeverNull];

    /// <inheritdoc />
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName("AkkaRaft.TableRows`2") is { } rows)
            {
                start.RegisterOperationAction(use => Check(use, rows), OperationKind.Invocation, OperationKind.LocalReference);
            }
        });
    }

    private static void Check(OperationAnalysisContext context, INamedTypeSymbol rows)
    {
        var value = context.Operation;
        if (value.Type is not { IsValueType: true } type || IsNullable(type))
        {
            return;
        }

        // A local may become nullable after the code has compared it with the default, so only a test of it counts.
        var isWrong = value is ILocalReferenceOperation
            ? IsTestedForNull(value) && IsGet(Origins.InitializerOf(value), rows)
            : IsGet(value, rows) && (IsTestedForNull(value) || BecomesNullable(value));
        if (isWrong)
        {
            var name = type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat);
            context.ReportDiagnostic(Diagnostic.Create(NeverNull, value.Syntax.GetLocation(), name));
        }
    }

    private static bool IsGet(IOperation? value, INamedTypeSymbol rows) =>
        value is IInvocationOperation { TargetMethod: { Name: "Get" } method }
        && SymbolEqualityComparer.Default.Equals(method.ContainingType.OriginalDefinition, rows);

    private static bool IsTestedForNull(IOperation value) => value.Parent switch
    {
        IConversionOperation conversion => IsTestedForNull(conversion),
        IIsTypeOperation => true,
        IIsPatternOperation test => TestsOnlyForNull(test.Pattern),
        IBinaryOperation { OperatorKind: BinaryOperatorKind.Equals or BinaryOperatorKind.NotEquals } test =>
            IsNull(test.LeftOperand) || IsNull(test.RightOperand),
        _ => false,
    };

    private static bool TestsOnlyForNull(IPatternOperation pattern) => pattern switch
    {
        INegatedPatternOperation negated => TestsOnlyForNull(negated.Pattern),
        IConstantPatternOperation constant => IsNull(constant.Value),
        IRecursivePatternOperation { PropertySubpatterns.Length: 0, DeconstructionSubpatterns.Length: 0 } => true,
        _ => pattern is ITypePatternOperation or IDeclarationPatternOperation { MatchesNull: false },
    };

    /// <summary>In a sum or an ordering, the compiler converts the value only because the other operand is nullable.</summary>
    private static bool BecomesNullable(IOperation value) => value.Parent is IConversionOperation conversion
        && (IsNullable(conversion.Type) ? !IsLifted(conversion) : BecomesNullable(conversion));

    private static bool IsLifted(IConversionOperation conversion) => conversion is
    {
        IsImplicit: true,
        Parent: ICompoundAssignmentOperation
            or IBinaryOperation { OperatorKind: not (BinaryOperatorKind.Equals or BinaryOperatorKind.NotEquals) },
    };

    private static bool IsNull(IOperation value) => Origins.Unconverted(value).ConstantValue is { HasValue: true, Value: null };

    private static bool IsNullable(ITypeSymbol? type) => type?.OriginalDefinition.SpecialType == SpecialType.System_Nullable_T;
}
