using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace AkkaRaft.Analyzers;

/// <summary>
/// Refuses the waits with which a wrong spec could pass. Akka's waits cannot be overridden, so the TestKit cannot refuse them at run time.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
public sealed class SpecAnalyzer : DiagnosticAnalyzer
{
    private const string Category = "Testing";
    private const string Kit = "AkkaRaft.TestKit.Time.VirtualTimeTestKit";
    private const string Probe = "AkkaRaft.TestKit.Time.VirtualTimeProbe";
    private const string AkkasBase = "Akka.TestKit.TestKitBase";

    private static readonly DiagnosticDescriptor RealTime = new(
        "RAFT011", "A spec waits in real time",
        "This '{0}' waits in real time, where no timer fires, so a wrong spec could pass. Use the spec's Advance, Await or AwaitAssert, or"
        + " ExpectMsg, FishForMessage or ReceiveN. Give an EventFilter the timeout TimeSpan.Zero, and advance time in its block.",
        Category, DiagnosticSeverity.Error, isEnabledByDefault: true);

    private static readonly DiagnosticDescriptor HiddenType = new(
        "RAFT012", "A spec or probe loses its virtual time",
        "As a '{0}', this waits in real time, where no timer fires, so a wrong spec could pass. Declare it with var, or as {1}.",
        Category, DiagnosticSeverity.Error, isEnabledByDefault: true);

    private static readonly DiagnosticDescriptor NotAwaited = new(
        "RAFT013", "A wait is not awaited",
        "Nothing awaits this, so the spec would pass although it fails. {0}.",
        Category, DiagnosticSeverity.Error, isEnabledByDefault: true);

    private static readonly string[] TypesWithWaits =
    [
        AkkasBase, "Akka.TestKit.IEventFilterApplier", "Akka.TestKit.TestLatch", "Akka.TestKit.TestBarrier",
        "Akka.TestKit.Extensions.TaskExtensions", "Akka.Actor.Inbox",
    ];

    private static readonly string[] Waits =
        ["Await", "Expect", "Fish", "InternalAwait", "Peek", "Ready", "Receive", "TryPeek", "TryReceive", "WaitFor", "With"];

    /// <inheritdoc />
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics => [RealTime, HiddenType, NotAwaited];

    /// <inheritdoc />
    public override void Initialize(AnalysisContext context)
    {
        context.EnableConcurrentExecution();
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.RegisterCompilationStartAction(start =>
        {
            if (start.Compilation.GetTypeByMetadataName(Kit) is not null)
            {
                start.RegisterOperationAction(CheckCall, OperationKind.Invocation);
                start.RegisterOperationAction(CheckMethodGroup, OperationKind.MethodReference);
                start.RegisterOperationAction(CheckConversion, OperationKind.Conversion);
            }
        });
    }

    private static void CheckCall(OperationAnalysisContext context)
    {
        var call = (IInvocationOperation)context.Operation;
        var method = call.TargetMethod;
        if (IsOfKit(method) || (IsOfEventFilter(method) && HasVirtualTime(context.ContainingSymbol.ContainingType)))
        {
            CheckAwaited(context, call);
        }

        if (!call.Arguments.Any(IsZeroTimeout) && !call.Arguments.Any(IsInfinite))
        {
            CheckWait(context, method, call.Instance);
        }

        // A generic helper sees only the type of its constraint.
        for (var index = 0; index < method.TypeArguments.Length; index++)
        {
            foreach (var constraint in method.TypeParameters[index].ConstraintTypes)
            {
                CheckType(context, call, method.TypeArguments[index], constraint);
            }
        }
    }

    private static void CheckMethodGroup(OperationAnalysisContext context)
    {
        var group = (IMethodReferenceOperation)context.Operation;
        CheckWait(context, group.Method, group.Instance);
    }

    private static void CheckWait(OperationAnalysisContext context, IMethodSymbol method, IOperation? receiver)
    {
        // An actor that is nested in a spec is not part of it, and Akka's own specs may be in the same project.
        if (WaitsInRealTime(method) && (HasVirtualTime(context.ContainingSymbol.ContainingType) || HasVirtualTime(receiver?.Type)))
        {
            Report(context, RealTime, context.Operation, method.Name);
        }
    }

    /// <summary>Reports a conversion that hides the virtual-time waits of a probe or a kit.</summary>
    /// <remarks>A helper that takes a <c>TestProbe</c> may be anywhere, so the probe must not get there.</remarks>
    private static void CheckConversion(OperationAnalysisContext context)
    {
        var conversion = (IConversionOperation)context.Operation;
        CheckType(context, conversion, conversion.Operand.Type, conversion.Type);
        CheckType(context, conversion, ElementOf(conversion.Operand.Type), ElementOf(conversion.Type));
    }

    private static void CheckType(OperationAnalysisContext context, IOperation at, ITypeSymbol? real, ITypeSymbol? seen)
    {
        if (HasVirtualTime(real) && Is(seen, AkkasBase) && !HasVirtualTime(seen))
        {
            Report(context, HiddenType, at, seen!.Name, Is(real, Probe) ? Probe : Kit);
        }
    }

    private static void CheckAwaited(OperationAnalysisContext context, IInvocationOperation call)
    {
        // The compiler warns about this only in an async method.
        if (IsTask(call.Type) && IsDiscarded(call))
        {
            Report(context, NotAwaited, call, "Add await, and let the method return a Task");
        }
        else if (call.TargetMethod.Name.StartsWith("Within", StringComparison.Ordinal) && call.TargetMethod.TypeArguments.Any(IsTask))
        {
            Report(context, NotAwaited, call, "Use WithinAsync, and await each wait inside its block");
        }

        foreach (var argument in call.Arguments)
        {
            if (argument.Value is IDelegateCreationOperation { Target: IAnonymousFunctionOperation { Symbol: { IsAsync: true } lambda } }
                && lambda.ReturnsVoid)
            {
                Report(context, NotAwaited, argument, "It takes no async lambda: use AwaitAssertAsync, or await after the call");
            }
        }
    }

    private static bool IsDiscarded(IOperation value) => value.Parent switch
    {
        IExpressionStatementOperation => true,
        IConditionalAccessOperation access => IsDiscarded(access),
        IInvocationOperation { TargetMethod.Name: "ConfigureAwait" or "AsTask" } adapter => IsDiscarded(adapter),
        _ => false,
    };

    private static bool IsTask(ITypeSymbol? type) => type?.Name is "Task" or "ValueTask";

    private static ITypeSymbol? ElementOf(ITypeSymbol? type) =>
        (type as IArrayTypeSymbol)?.ElementType ?? (type as INamedTypeSymbol)?.TypeArguments.LastOrDefault();

    private static bool WaitsInRealTime(IMethodSymbol method) => (NameOf(method.ContainingType), method.Name) switch
    {
        ("System.Threading.Thread", "Sleep") => true,
        ("System.Threading.Tasks.Task", "Delay") => !Takes(method, "TimeProvider"),
        ("System.Threading.Tasks.Task", "WaitAsync") => Takes(method, "TimeSpan") && !Takes(method, "TimeProvider"),
        var (type, name) => TypesWithWaits.Contains(type) && Waits.Any(wait => name.StartsWith(wait, StringComparison.Ordinal)),
    };

    private static bool Takes(IMethodSymbol method, string type) => method.Parameters.Any(parameter => parameter.Type.Name == type);

    /// <summary>Whether an argument is a zero timeout of an event filter.</summary>
    /// <remarks>An event filter then only counts what its block has logged. Several other waits would overlook a message.</remarks>
    private static bool IsZeroTimeout(IArgumentOperation argument) =>
        IsOfEventFilter(argument.Parameter?.ContainingSymbol) && FieldOf(argument) == "System.TimeSpan.Zero";

    /// <summary>Whether an argument makes a delay infinite. A delay without an end only waits for its cancellation.</summary>
    private static bool IsInfinite(IArgumentOperation argument) =>
        argument.Parameter?.ContainingSymbol.Name == "Delay"
        && FieldOf(argument) is "System.Threading.Timeout.Infinite" or "System.Threading.Timeout.InfiniteTimeSpan";

    private static string? FieldOf(IArgumentOperation argument) =>
        (((argument.Value as IConversionOperation)?.Operand ?? argument.Value) as IFieldReferenceOperation)?.Field.ToDisplayString();

    private static bool IsOfEventFilter(ISymbol? method) => method?.ContainingType.Name == "IEventFilterApplier";

    private static bool IsOfKit(IMethodSymbol method) => method.ContainingAssembly?.Name == "AkkaRaft.TestKit";

    private static bool HasVirtualTime(ITypeSymbol? type) => Is(type, Kit) || Is(type, Probe);

    private static bool Is(ITypeSymbol? type, string name) => type is not null && (NameOf(type) == name || Is(type.BaseType, name));

    /// <summary>
    /// Returns a type's name with its namespace. Unlike <c>ToDisplayString</c>, this leaves out the question mark of a nullable type.
    /// </summary>
    private static string NameOf(ITypeSymbol type) => $"{type.ContainingNamespace}.{type.Name}";

    private static void Report(OperationAnalysisContext context, DiagnosticDescriptor rule, IOperation at, params object[] arguments) =>
        context.ReportDiagnostic(Diagnostic.Create(rule, at.Syntax.GetLocation(), arguments));
}
