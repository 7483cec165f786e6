using System.Collections.Concurrent;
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
                var graph = new CallGraph(stateMachine);
                start.RegisterOperationAction(graph.Add, DeterminismHazards.Operations);
                start.RegisterCompilationEndAction(graph.ReportReachable);
            }
        });
    }

    /// <summary>Records which members use which, to report only the code that a state machine can reach.</summary>
    private sealed class CallGraph(INamedTypeSymbol stateMachine)
    {
        private readonly ConcurrentDictionary<ISymbol, Node> _nodes = new(SymbolEqualityComparer.Default);

        public void Add(OperationAnalysisContext context)
        {
            var operation = context.Operation;
            var owner = context.ContainingSymbol;
            var isEntry = IsEntry(owner);
            var node = NodeOf(isEntry ? stateMachine : RunnerOf(owner));
            var used = DeterminismHazards.MemberOf(operation);
            if (used is not null && SymbolEqualityComparer.Default.Equals(used.ContainingAssembly, owner.ContainingAssembly))
            {
                node.Calls.Enqueue(NodeOf(used));
                if (used is IMethodSymbol { MethodKind: MethodKind.Constructor })
                {
                    node.Calls.Enqueue(NodeOf(used.ContainingType));
                }
            }

            if (DeterminismHazards.HazardOf(operation) is { } hazard)
            {
                var keyword = operation.Syntax.GetFirstToken();
                var warning = used is null
                    ? Diagnostic.Create(hazard, keyword.GetLocation(), keyword.Text)
                    : Diagnostic.Create(hazard, operation.Syntax.GetLocation(), NameOf(used));

                // Report entry points immediately, so that editors show the warning. Warnings found via the call graph need a build.
                if (isEntry)
                {
                    context.ReportDiagnostic(warning);
                }
                else
                {
                    node.Warnings.Enqueue(warning);
                }
            }
        }

        public void ReportReachable(CompilationAnalysisContext context)
        {
            var pending = new Stack<Node>([NodeOf(stateMachine)]);
            var seen = new HashSet<Node>(pending);
            while (pending.Count > 0)
            {
                var node = pending.Pop();
                foreach (var warning in node.Warnings)
                {
                    context.ReportDiagnostic(warning);
                }

                foreach (var called in node.Calls)
                {
                    if (seen.Add(called))
                    {
                        pending.Push(called);
                    }
                }
            }
        }

        /// <summary>An instance initializer runs when the object is created, so it counts as code of its type, not of its member.</summary>
        private static ISymbol RunnerOf(ISymbol owner) => owner is IMethodSymbol || owner.IsStatic ? owner : owner.ContainingType ?? owner;

        private static string NameOf(ISymbol member) =>
            member.Name == ".ctor" ? member.ContainingType.Name : $"{member.ContainingType?.Name}.{member.Name}";

        /// <summary>Whether the analysis starts at this member. Query, Accepts and Capture are exempt: they change no state.</summary>
        private bool IsEntry(ISymbol member) =>
            member is { IsStatic: false, ContainingType: { } type }
                and not IMethodSymbol { MethodKind: MethodKind.Ordinary, DeclaredAccessibility: Accessibility.Private }
            && type.AllInterfaces.Contains(stateMachine, SymbolEqualityComparer.Default)
            && member.Name.Split('.').Last() is not ("Query" or "Accepts" or "Capture");

        /// <summary>Returns a symbol's node. Accessors map to their property, and overrides map to their base method.</summary>
        private Node NodeOf(ISymbol symbol) => symbol switch
        {
            IMethodSymbol { AssociatedSymbol: { } property } => NodeOf(property),
            IMethodSymbol { OverriddenMethod: { DeclaringSyntaxReferences.Length: > 0 } overridden } => NodeOf(overridden),
            _ => _nodes.GetOrAdd(symbol.OriginalDefinition, _ => new Node()),
        };
    }

    /// <summary>A member or a type: what it uses, and the warnings to report if it turns out to be reachable.</summary>
    private sealed class Node
    {
        public ConcurrentQueue<Node> Calls { get; } = new();

        public ConcurrentQueue<Diagnostic> Warnings { get; } = new();
    }
}
