using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace AkkaRaft.Analyzers;

/// <summary>Warns when <c>Apply</c> or <c>Query</c> returns another type than the request declares with <c>IReturns</c>.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class ResultAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor Mismatch = new(
        "RAFT008", "A result does not have the declared type",
        "'{0}' declares IReturns<{1}>, but the result is '{2}'. Return the declared type, or correct the declaration.",
        "Usage", DiagnosticSeverity.Warning, isEnabledByDefault: true);

    /// <inheritdoc />
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => [Mismatch];

    /// <inheritdoc />
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName("AkkaRaft.IReturns`1") is { } returns)
            {
                start.RegisterOperationAction(operation => Check(operation, returns), OperationKind.Return);
            }
        });
    }

    private static void Check(OperationAnalysisContext context, INamedTypeSymbol returns)
    {
        if (context is not { ContainingSymbol: IMethodSymbol method, Operation: IReturnOperation { ReturnedValue: { } returned } }
            || !HandlesRequests(method) || IsInNestedFunction(returned))
        {
            return;
        }

        var branches = new RequestBranches(method.Parameters.Last());
        var types = new ResultTypes(context.Compilation);
        foreach (var (result, type) in ResultsOf(returned, isInTuple: method.ReturnType.IsTupleType))
        {
            // In a branch for several requests, conditions that are not understood here may choose the right result for each.
            var requests = branches.TypesAt(result);
            var declared = requests.Select(request => DeclaredBy(request, returns)).ToList();
            if (declared.Count > 0 && declared.TrueForAll(each => each is not null && !types.MayFit(type, each)))
            {
                var actual = type is null ? "null" : NameOf(type);
                context.ReportDiagnostic(
                    Diagnostic.Create(Mismatch, result.Syntax.GetLocation(), requests[0].Name, NameOf(declared[0]!), actual));
            }
        }
    }

    private static bool HandlesRequests(IMethodSymbol method)
    {
        if (method.Name.Split('.').Last() is not ("Apply" or "Query"))
        {
            return false;
        }

        if (method.OverriddenMethod is { } overridden)
        {
            return IsOfLibrary(overridden.ContainingType, "StateMachine") || HandlesRequests(overridden);
        }

        var owner = method.ContainingType;
        return owner.AllInterfaces.Where(each => IsOfLibrary(each, "IStateMachine")).SelectMany(each => each.GetMembers())
            .Any(member => SymbolEqualityComparer.Default.Equals(owner.FindImplementationForInterfaceMember(member), method));
    }

    private static bool IsOfLibrary(INamedTypeSymbol type, string name) =>
        type.Name == name && type.ContainingNamespace.ToDisplayString() == "AkkaRaft";

    private static bool IsInNestedFunction(IOperation? operation) =>
        operation is IAnonymousFunctionOperation or ILocalFunctionOperation
        || (operation is not null && IsInNestedFunction(operation.Parent));

    /// <summary>Returns each expression that can become the result, with its type before boxing. The type of <c>null</c> is null.</summary>
    private static IEnumerable<(IOperation Result, ITypeSymbol? Type)> ResultsOf(IOperation value, bool isInTuple) => value switch
    {
        IConversionOperation { OperatorMethod: null } conversion when conversion.IsImplicit || IsObject(conversion.Type) =>
            ResultsOf(conversion.Operand, isInTuple),
        IConditionalOperation { WhenFalse: { } otherwise } choice =>
            ResultsOf(choice.WhenTrue, isInTuple).Concat(ResultsOf(otherwise, isInTuple)),
        ISwitchExpressionOperation choice => choice.Arms.SelectMany(arm => ResultsOf(arm.Value, isInTuple)),
        ITupleOperation { Elements.Length: 2 } tuple when isInTuple => ResultsOf(tuple.Elements[1], isInTuple: false),
        { Type: INamedTypeSymbol { IsTupleType: true } tuple } when isInTuple => [(value, tuple.TupleElements[1].Type)],
        _ when isInTuple => [],
        { ConstantValue: { HasValue: true, Value: null } } => [(value, null)],
        { Type: { } type } => [(value, type)],
        _ => [],
    };

    private static bool IsObject(ITypeSymbol? type) => type?.SpecialType == SpecialType.System_Object;

    private static ITypeSymbol? DeclaredBy(ITypeSymbol request, INamedTypeSymbol returns)
    {
        var declarations = request.AllInterfaces.Where(each => SymbolEqualityComparer.Default.Equals(each.OriginalDefinition, returns));
        return declarations.Count() == 1 ? declarations.First().TypeArguments[0] : null;
    }

    private static string NameOf(ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat);
}
