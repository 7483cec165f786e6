using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace AkkaRaft.Analyzers;

/// <summary>Follows the parameters of state machines' constructors into their fields and properties.</summary>
internal sealed class InjectedValues(INamedTypeSymbol stateMachine)
{
    /// <summary>The endings of the names of types that only record what happens. They cover a user's own class of metrics too.</summary>
    private static readonly string[] Recorders = ["Logger", "LoggerFactory", "LoggingAdapter", "Metrics", "ActivitySource"];

    /// <summary>For each variable that a constructor or an initializer sets, the variables that its value is computed from.</summary>
    private readonly ConcurrentDictionary<ISymbol, ConcurrentQueue<ISymbol>> _sources = new(SymbolEqualityComparer.Default);

    public static OperationKind[] Operations =>
    [
        OperationKind.SimpleAssignment, OperationKind.CoalesceAssignment, OperationKind.CompoundAssignment,
        OperationKind.DeconstructionAssignment, OperationKind.FieldInitializer, OperationKind.PropertyInitializer,
        OperationKind.VariableDeclarator, OperationKind.Argument,
    ];

    public static ISymbol? VariableOf(IOperation operation) => operation switch
    {
        IFieldReferenceOperation reference => reference.Field.OriginalDefinition,
        IPropertyReferenceOperation reference => reference.Property.OriginalDefinition,
        IParameterReferenceOperation reference => reference.Parameter.OriginalDefinition,
        ILocalReferenceOperation reference => reference.Local,
        _ => null,
    };

    public static bool IsRecorder(ITypeSymbol? type) => type is not null
        && (Recorders.Any(ending => type.Name.EndsWith(ending, StringComparison.Ordinal))
            || type.ContainingNamespace?.ToDisplayString() is "System.Diagnostics.Metrics" or "Prometheus");

    public bool IsStateMachine(ITypeSymbol? type) =>
        SymbolEqualityComparer.Default.Equals(type, stateMachine)
        || type?.AllInterfaces.Contains(stateMachine, SymbolEqualityComparer.Default) == true;

    public void Add(OperationAnalysisContext context)
    {
        if (context.ContainingSymbol is IMethodSymbol { MethodKind: not MethodKind.Constructor }
            || !IsStateMachine(context.ContainingSymbol.ContainingType))
        {
            return;
        }

        switch (context.Operation)
        {
            case IAssignmentOperation assignment:
                Assign(assignment.Target, assignment.Value);
                break;
            case IFieldInitializerOperation initializer:
                Add(initializer.InitializedFields[0], initializer.Value);
                break;
            case IPropertyInitializerOperation initializer:
                Add(initializer.InitializedProperties[0], initializer.Value);
                break;
            case IVariableDeclaratorOperation { Initializer: { } initializer } local:
                Add(local.Symbol, initializer.Value);
                break;
            case IArgumentOperation { Parameter: { } parameter, Parent: IInvocationOperation { TargetMethod.Name: ".ctor" } } argument:
                Add(parameter.OriginalDefinition, argument.Value);
                break;
        }
    }

    /// <summary>Whether a variable holds something from outside. Ask only after the whole compilation has been added.</summary>
    public bool IsInjected(ISymbol variable) => IsInjected(variable, new HashSet<ISymbol>(SymbolEqualityComparer.Default));

    private static ITypeSymbol? TypeOf(ISymbol variable) => variable switch
    {
        IFieldSymbol field => field.Type,
        IPropertySymbol property => property.Type,
        IParameterSymbol parameter => parameter.Type,
        ILocalSymbol local => local.Type,
        _ => null,
    };

    private bool IsInjected(ISymbol variable, HashSet<ISymbol> seen)
    {
        if (!seen.Add(variable) || IsAllowed(TypeOf(variable)))
        {
            return false;
        }

        if (variable is IPropertySymbol { SetMethod: { IsInitOnly: true } setter } && IsVisible(setter)
            && IsStateMachine(variable.ContainingType))
        {
            return true;
        }

        var isSet = _sources.TryGetValue(variable, out var sources);

        // A constructor that only other constructors can call gets what they pass, which may be a constant.
        if (variable is IParameterSymbol { ContainingSymbol: IMethodSymbol { MethodKind: MethodKind.Constructor } constructor }
            && (!isSet || IsCalledFromOutside(constructor)))
        {
            return true;
        }

        return isSet && sources.Any(source => IsInjected(source, seen));
    }

    private static bool IsCalledFromOutside(IMethodSymbol constructor) => !constructor.ContainingType.IsAbstract && IsVisible(constructor);

    private static bool IsVisible(IMethodSymbol method) => method.DeclaredAccessibility is Accessibility.Public or Accessibility.Internal;

    private bool IsAllowed(ITypeSymbol? type) => IsRecorder(type) || IsStateMachine(type)
        || (type is { Name: "IStateMachineContext" or "IStateMachineTimers" or "Table" or "TableRows" }
            && SymbolEqualityComparer.Default.Equals(type.ContainingAssembly, stateMachine.ContainingAssembly));

    private void Assign(IOperation target, IOperation value)
    {
        if (target is ITupleOperation targets)
        {
            var values = Origins.Unconverted(value) as ITupleOperation;
            for (var i = 0; i < targets.Elements.Length; i++)
            {
                Assign(targets.Elements[i], values?.Elements.ElementAtOrDefault(i) ?? value);
            }
        }
        else if (VariableOf(target) is { } variable)
        {
            Add(variable, value);
        }
    }

    private void Add(ISymbol variable, IOperation value)
    {
        var sources = _sources.GetOrAdd(variable, _ => new ConcurrentQueue<ISymbol>());
        foreach (var source in value.DescendantsAndSelf().Where(part => part.Parent is not INameOfOperation).Select(VariableOf))
        {
            if (source is not null)
            {
                sources.Enqueue(source);
            }
        }
    }
}
