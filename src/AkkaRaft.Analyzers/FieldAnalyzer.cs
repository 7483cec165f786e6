using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace AkkaRaft.Analyzers;

/// <summary>Warns when a command changes a field of a <c>StateMachine&lt;,,&gt;</c>, whose snapshots have only its state.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class FieldAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor Written = new(
        "RAFT009", "A command changes a field of a state machine",
        "'{0}' is not part of the state, so a server that restores a snapshot loses this change. Keep the data in the state.",
        "Determinism", DiagnosticSeverity.Warning, isEnabledByDefault: true, customTags: WellKnownDiagnosticTags.CompilationEnd);

    /// <inheritdoc />
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => [Written];

    /// <inheritdoc />
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName("AkkaRaft.StateMachine`3") is { } stateMachine)
            {
                var graph = new CallGraph(member => IsEntry(member, stateMachine), operation => WarningOf(operation, stateMachine));
                start.RegisterOperationAction(graph.Add, DeterminismHazards.Operations.Add(OperationKind.ParameterReference));
                start.RegisterCompilationEndAction(graph.ReportReachable);
            }
        });
    }

    private static bool IsEntry(ISymbol member, INamedTypeSymbol stateMachine) =>
        member is IMethodSymbol { IsOverride: true, Name: "Apply" or "Migrate" or "BeginHistory" }
        && Inherits(member.ContainingType, stateMachine);

    private static Diagnostic? WarningOf(IOperation operation, INamedTypeSymbol stateMachine)
    {
        ISymbol? field = operation switch
        {
            IFieldReferenceOperation reference => reference.Field,
            IPropertyReferenceOperation reference => reference.Property,
            IParameterReferenceOperation { Parameter.ContainingSymbol.Name: ".ctor" } reference => reference.Parameter,
            _ => null,
        };
        return field is not null && Inherits(field.ContainingType, stateMachine) && IsChanged(operation)
            ? Diagnostic.Create(Written, operation.Syntax.GetLocation(), field.Name)
            : null;
    }

    /// <summary>Whether a value, or something that it contains, is changed where it is used.</summary>
    private static bool IsChanged(IOperation value) => value.Parent switch
    {
        IAssignmentOperation assignment => assignment.Target == value,
        IIncrementOrDecrementOperation or IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } => true,
        ITupleOperation tuple => IsChanged(tuple),
        IFieldReferenceOperation or IPropertyReferenceOperation => IsChanged(value.Parent),
        IArrayElementReferenceOperation element => element.ArrayReference == value && IsChanged(element),
        IInvocationOperation call => ChangesCollection(call.TargetMethod),
        _ => false,
    };

    private static bool ChangesCollection(IMethodSymbol method) =>
        method.ContainingNamespace.ToDisplayString() is "System.Collections.Generic" or "System.Collections.Concurrent"
        && method.Name is "Add" or "AddRange" or "TryAdd" or "AddOrUpdate" or "GetOrAdd" or "Insert" or "Remove" or "RemoveAt"
            or "RemoveAll" or "TryRemove" or "Clear" or "Enqueue" or "Dequeue" or "TryDequeue" or "Push" or "Pop" or "TryPop"
            or "UnionWith" or "ExceptWith";

    private static bool Inherits(INamedTypeSymbol? type, INamedTypeSymbol stateMachine) => type?.BaseType is { } parent
        && (SymbolEqualityComparer.Default.Equals(parent.OriginalDefinition, stateMachine) || Inherits(parent, stateMachine));
}
