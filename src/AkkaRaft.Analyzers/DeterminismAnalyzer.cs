using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace AkkaRaft.Analyzers;

/// <summary>Warns about nondeterministic code in a state machine and in the methods that it calls.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class DeterminismAnalyzer : DiagnosticAnalyzer
{
    /// <inheritdoc />
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => DeterminismHazards.All;

    /// <inheritdoc />
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName("AkkaRaft.IStateMachine") is { } stateMachine)
            {
                var graph = new CallGraph(member => IsEntry(member, stateMachine), WarningOf);
                start.RegisterOperationAction(graph.Add, DeterminismHazards.Operations);
                start.RegisterCompilationEndAction(graph.ReportReachable);
            }
        });
    }

    private static Diagnostic? WarningOf(IOperation operation)
    {
        if (DeterminismHazards.HazardOf(operation) is not { } hazard)
        {
            return null;
        }

        var keyword = operation.Syntax.GetFirstToken();
        return DeterminismHazards.MemberOf(operation) is { } used
            ? Diagnostic.Create(hazard, operation.Syntax.GetLocation(), NameOf(used))
            : Diagnostic.Create(hazard, keyword.GetLocation(), keyword.Text);
    }

    private static string NameOf(ISymbol member) => member.Name switch
    {
        ".ctor" => member.ContainingType.Name,
        "op_Implicit" => $"({member.ContainingType.Name})",
        _ => $"{member.ContainingType?.Name}.{member.Name}",
    };

    /// <summary>Whether the analysis starts at this member. Query, Accepts and Capture are exempt: they change no state.</summary>
    private static bool IsEntry(ISymbol member, INamedTypeSymbol stateMachine) =>
        member is { IsStatic: false, ContainingType: { } type }
            and not IMethodSymbol { MethodKind: MethodKind.Ordinary, DeclaredAccessibility: Accessibility.Private }
        && type.AllInterfaces.Contains(stateMachine, SymbolEqualityComparer.Default)
        && member.Name.Split('.').Last() is not ("Query" or "Accepts" or "Capture");
}
