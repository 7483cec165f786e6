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
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => Rules.All;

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
                start.RegisterOperationAction(graph.Add, Rules.Operations);
                start.RegisterCompilationEndAction(graph.ReportReachable);
            }
        });
    }

    private sealed class CallGraph(INamedTypeSymbol stateMachine)
    {
        private readonly ConcurrentDictionary<ISymbol, Node> _nodes = new(SymbolEqualityComparer.Default);

        public void Add(OperationAnalysisContext context)
        {
            var (operation, owner) = (context.Operation, context.ContainingSymbol);
            var isEntry = IsEntry(owner);

            // An instance initializer runs when the object is created, so record it under its type rather than under its member.
            var node = NodeOf(isEntry ? stateMachine : owner is IMethodSymbol || owner.IsStatic ? owner : owner.ContainingType ?? owner);
            var used = Rules.MemberOf(operation);
            if (used is not null && SymbolEqualityComparer.Default.Equals(used.ContainingAssembly, owner.ContainingAssembly))
            {
                node.Calls.Enqueue(NodeOf(used));
                if (used is IMethodSymbol { MethodKind: MethodKind.Constructor })
                {
                    node.Calls.Enqueue(NodeOf(used.ContainingType));
                }
            }

            if (Rules.BrokenBy(operation) is { } rule)
            {
                // Report entry points immediately, so that editors show the warning. Warnings found via the call graph need a build.
                Action<Diagnostic> report = isEntry ? context.ReportDiagnostic : node.Warnings.Enqueue;
                var location = used is null ? operation.Syntax.GetFirstToken().GetLocation() : operation.Syntax.GetLocation();
                report(Diagnostic.Create(rule, location, NameOf(used) ?? operation.Syntax.GetFirstToken().Text));
            }
        }

        public void ReportReachable(CompilationAnalysisContext context)
        {
            var pending = new Stack<Node>([NodeOf(stateMachine)]);
            var seen = new HashSet<Node>(pending);
            while (pending.Count > 0)
            {
                var node = pending.Pop();
                node.Warnings.ToList().ForEach(context.ReportDiagnostic);
                node.Calls.Where(seen.Add).ToList().ForEach(pending.Push);
            }
        }

        private static string? NameOf(ISymbol? member) =>
            member is null ? null : member.Name == ".ctor" ? member.ContainingType.Name : $"{member.ContainingType?.Name}.{member.Name}";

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

    private sealed class Node
    {
        public ConcurrentQueue<Node> Calls { get; } = new();

        public ConcurrentQueue<Diagnostic> Warnings { get; } = new();
    }
}
