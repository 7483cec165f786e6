using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace AkkaRaft.Analyzers;

/// <summary>Says what an exception costs in a <c>StateMachine&lt;,,&gt;</c> whose state is mutable.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class MutableStateAnalyzer : DiagnosticAnalyzer
{
    // A mutable state is correct, so this must not break a build that treats warnings as errors.
    private static readonly DiagnosticDescriptor Mutable = new(
        "RAFT010", "A mutable state makes exceptions expensive",
        "The state is mutable, because {0}. After each exception in Apply, every server rebuilds the state from its last snapshot and"
        + " the log while commands wait. A region copies the entity before each command instead. Use immutable types, or report"
        + " expected failures in the result.",
        "Performance", DiagnosticSeverity.Info, isEnabledByDefault: true);

    /// <inheritdoc />
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => [Mutable];

    /// <inheritdoc />
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName("AkkaRaft.StateMachine`3") is { } stateMachine)
            {
                start.RegisterSymbolAction(found => Check(found, stateMachine), SymbolKind.NamedType);
            }
        });
    }

    private static void Check(SymbolAnalysisContext context, INamedTypeSymbol stateMachine)
    {
        // An abstract class may leave the type of the state to its subclasses, so they get the message.
        if (context.Symbol is INamedTypeSymbol { IsAbstract: false } type
            && StateOf(type, stateMachine) is { } state
            && StateShape.WhyMutable(state) is { } why)
        {
            context.ReportDiagnostic(Diagnostic.Create(Mutable, type.Locations[0], why));
        }
    }

    private static ITypeSymbol? StateOf(INamedTypeSymbol type, INamedTypeSymbol stateMachine)
    {
        for (var parent = type.BaseType; parent is not null; parent = parent.BaseType)
        {
            if (SymbolEqualityComparer.Default.Equals(parent.OriginalDefinition, stateMachine))
            {
                return parent.TypeArguments[0];
            }
        }

        return null;
    }
}
