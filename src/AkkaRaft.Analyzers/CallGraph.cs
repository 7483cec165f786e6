using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace AkkaRaft.Analyzers;

/// <summary>Records which members use which, to report only the code that a state machine can reach.</summary>
/// <param name="isEntry">Whether the analysis starts at a member.</param>
/// <param name="warningOf">Returns the warning about an operation, or null.</param>
internal sealed class CallGraph(Func<ISymbol, bool> isEntry, Func<IOperation, Diagnostic?> warningOf)
{
    private readonly ConcurrentDictionary<ISymbol, Node> _nodes = new(SymbolEqualityComparer.Default);
    private readonly Node _entries = new();

    /// <summary>Decides at the end of the compilation whether a warning is reported. Null if all warnings are certain.</summary>
    public Func<Diagnostic, bool>? Confirms { get; set; }

    public void Add(OperationAnalysisContext context)
    {
        var owner = context.ContainingSymbol;
        var node = isEntry(owner) ? _entries : NodeOf(RunnerOf(owner));
        var used = DeterminismHazards.MemberOf(context.Operation);
        if (used is not null && SymbolEqualityComparer.Default.Equals(used.ContainingAssembly, owner.ContainingAssembly))
        {
            node.Calls.Enqueue(NodeOf(used));
            if (used is IMethodSymbol { MethodKind: MethodKind.Constructor })
            {
                node.Calls.Enqueue(NodeOf(used.ContainingType));
            }
        }

        if (warningOf(context.Operation) is not { } warning)
        {
            return;
        }

        // Report entry points immediately, so that editors show the warning. Warnings found via the call graph need a build.
        if (node == _entries && Confirms is null)
        {
            context.ReportDiagnostic(warning);
        }
        else
        {
            node.Warnings.Enqueue(warning);
        }
    }

    public void ReportReachable(CompilationAnalysisContext context)
    {
        var pending = new Stack<Node>([_entries]);
        var seen = new HashSet<Node>(pending);
        while (pending.Count > 0)
        {
            var node = pending.Pop();
            foreach (var warning in node.Warnings.Where(warning => Confirms?.Invoke(warning) != false))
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

    /// <summary>Returns the symbol whose use runs a member's code.</summary>
    /// <remarks>An instance initializer runs when the object is created, so it counts as code of its type, not of its member.</remarks>
    private static ISymbol RunnerOf(ISymbol owner) => owner is IMethodSymbol || owner.IsStatic ? owner : owner.ContainingType ?? owner;

    /// <summary>Returns a symbol's node. Accessors map to their property, and overrides map to their base member.</summary>
    private Node NodeOf(ISymbol symbol) => symbol switch
    {
        IMethodSymbol { AssociatedSymbol: { } property } => NodeOf(property),
        IMethodSymbol { OverriddenMethod: { DeclaringSyntaxReferences.Length: > 0 } overridden } => NodeOf(overridden),
        IPropertySymbol { OverriddenProperty: { DeclaringSyntaxReferences.Length: > 0 } overridden } => NodeOf(overridden),
        _ => _nodes.GetOrAdd(symbol.OriginalDefinition, _ => new Node()),
    };

    /// <summary>A member or a type: what it uses, and the warnings to report if it turns out to be reachable.</summary>
    private sealed class Node
    {
        public ConcurrentQueue<Node> Calls { get; } = new();

        public ConcurrentQueue<Diagnostic> Warnings { get; } = new();
    }
}
