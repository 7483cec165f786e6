using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace AkkaRaft.Analyzers;

/// <summary>Warns when a command reads a service or an option that the state machine got from its creator.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class InjectionAnalyzer : DiagnosticAnalyzer
{
    private static readonly DiagnosticDescriptor Read = new(
        "RAFT014", "A command reads an injected service or option",
        "'{0}' is set from outside, so it can differ between servers or in a replay. Put the value into the command or the state.",
        "Determinism", DiagnosticSeverity.Warning, isEnabledByDefault: true, customTags: WellKnownDiagnosticTags.CompilationEnd);

    /// <inheritdoc />
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => [Read];

    /// <inheritdoc />
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName("AkkaRaft.IStateMachine") is { } stateMachine)
            {
                Register(start, new InjectedValues(stateMachine));
            }
        });
    }

    private static void Register(CompilationStartAnalysisContext start, InjectedValues values)
    {
        // The constructor may be analyzed after Apply, so each read is a suspect until the end.
        var suspects = new ConcurrentDictionary<Diagnostic, ISymbol>();
        var graph = new CallGraph(member => IsEntry(member, values), Suspect)
        {
            Confirms = warning => values.IsInjected(suspects[warning]),
        };
        start.RegisterOperationAction(values.Add, InjectedValues.Operations);
        start.RegisterOperationAction(graph.Add, DeterminismHazards.Operations.Add(OperationKind.ParameterReference));
        start.RegisterCompilationEndAction(graph.ReportReachable);

        Diagnostic? Suspect(IOperation operation)
        {
            var variable = InjectedValues.VariableOf(operation);
            if (variable is not (IFieldSymbol or IPropertySymbol or IParameterSymbol { ContainingSymbol.Name: ".ctor" })
                || !values.IsStateMachine(variable.ContainingType) || !CanAffectState(operation))
            {
                return null;
            }

            var warning = Diagnostic.Create(Read, operation.Syntax.GetLocation(), variable.Name);
            suspects[warning] = variable;
            return warning;
        }
    }

    /// <summary>AkkaRaft's own wrappers are exempt. The server creates them, and they pass each command on.</summary>
    private static bool IsEntry(ISymbol member, InjectedValues values) =>
        member is IMethodSymbol { IsStatic: false } && member.Name.Split('.').Last() is "Apply" or "Migrate" or "BeginHistory"
        && values.IsStateMachine(member.ContainingType)
        && !member.ContainingType.AllInterfaces.Any(each => each.ToDisplayString() == "AkkaRaft.StateMachines.IStateMachineWrapper");

    private static bool CanAffectState(IOperation use) =>
        (use.Parent as ISimpleAssignmentOperation)?.Target != use
        && !Origins.Around(use).Any(outer => outer is INameOfOperation || (outer is IInvocationOperation call && OnlyRecords(call)));

    private static bool OnlyRecords(IInvocationOperation call) => call.TargetMethod.ReturnsVoid
        && InjectedValues.IsRecorder(call.TargetMethod.IsExtensionMethod ? call.Arguments[0].Parameter?.Type : call.Instance?.Type);
}
