using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace AkkaRaft.Analyzers;

/// <summary>The kinds of code that can make servers reach different states, and how to recognize each of them.</summary>
internal static class DeterminismHazards
{
    private static readonly DiagnosticDescriptor
        Clock = Hazard(1, "reads the server's clock", "Use the state machine's Now, which is the same on all servers"),
        Random = Hazard(2, "is random", "Put the number or a seed into the command"),
        NewGuid = Hazard(3, "creates a new GUID", "Put the id into the command, or use the log index"),
        InputOutput = Hazard(4, "does I/O or reads the environment", "Do that in the client, and put the data into the command"),
        Concurrency = Hazard(5, "depends on the timing of threads", "Apply each command synchronously, and use Timers for later work"),
        Culture = Hazard(6, "depends on the server's culture", "Use StringComparer.Ordinal, or the ordinal or invariant method"),
        HashOrder = Hazard(7, "depends on hash codes or the order of a hash table", "Sort by key first, or use a sorted collection"),
        Zone = Hazard(15, "depends on the server's time zone", "State the zone with an offset, DateTimeKind.Utc or DateTimeStyles");

    public static ImmutableArray<DiagnosticDescriptor> All =>
        [Clock, Random, NewGuid, InputOutput, Concurrency, Culture, HashOrder, Zone];

    public static ImmutableArray<OperationKind> Operations =>
    [
        OperationKind.Invocation, OperationKind.ObjectCreation, OperationKind.PropertyReference, OperationKind.FieldReference,
        OperationKind.MethodReference, OperationKind.Await, OperationKind.Loop, OperationKind.Spread, OperationKind.Conversion,
    ];

    public static ISymbol? MemberOf(IOperation operation) => operation switch
    {
        IInvocationOperation call => call.TargetMethod,
        IObjectCreationOperation creation => creation.Constructor,
        IConversionOperation conversion => conversion.OperatorMethod,
        IMemberReferenceOperation { Parent: not INameOfOperation } reference => reference.Member,
        _ => null,
    };

    public static DiagnosticDescriptor? HazardOf(IOperation operation) => operation switch
    {
        IAwaitOperation or IForEachLoopOperation { IsAsynchronous: true } => Concurrency,
        IForEachLoopOperation loop when IsUnordered(loop.Collection) => HashOrder,
        ISpreadOperation spread when IsUnordered(spread.Operand) && !IsSetOrMap(spread.Parent?.Type) => HashOrder,
        _ => MemberOf(operation) is { ContainingType: not null } member && IsOfSystem(member) ? HazardOf(operation, member) : null,
    };

    private static DiagnosticDescriptor? HazardOf(IOperation use, ISymbol member) => (member.ContainingType.Name, member.Name) switch
    {
        ("DateTime" or "DateTimeOffset", "Now" or "UtcNow" or "Today" or "ToLocalTime" or "LocalDateTime") or ("TimeZoneInfo", "Local")
            or ("Stopwatch", _) or ("TimeProvider", not "System") or ("Environment", "TickCount" or "TickCount64") => Clock,
        _ when LocalTimeZone.IsUsedBy(use, member) => Zone,
        ("Random", "Shared") or ("RandomNumberGenerator", _) or ("Path", "GetRandomFileName") or ("Enumerable", "Shuffle") => Random,
        ("Random", ".ctor") when member is IMethodSymbol { Parameters.Length: 0 } => Random,
        ("Guid", "NewGuid" or "CreateVersion7") => NewGuid,
        ("File" or "FileInfo" or "FileStream" or "Directory" or "DirectoryInfo" or "Environment" or "Process" or "HttpClient"
            or "HttpClientJsonExtensions" or "Socket" or "TcpClient" or "UdpClient" or "Dns" or "DbConnection" or "DbCommand", _)
            or ("Console", "Read" or "ReadLine" or "ReadKey") => InputOutput,
        ("StreamReader" or "StreamWriter", ".ctor") when Takes(member, "String") => InputOutput,
        ("Task", "Run" or "Delay" or "Wait" or "Result" or "GetAwaiter" or "ContinueWith") or ("ParallelEnumerable", "AsParallel")
            or ("TaskFactory" or "Thread" or "ThreadPool" or "Parallel" or "Timer" or "PeriodicTimer", _) => Concurrency,
        (_, "CurrentCulture" or "CurrentCultureIgnoreCase") => Culture,
        _ when ComparesText(use, member) && !Takes(member, "IComparer", "Comparison", "StringComparison", "CultureInfo") => Culture,
        ("HashCode", "Combine" or "ToHashCode") or ("Object" or "ValueType" or "String" or "ValueTuple", "GetHashCode") => HashOrder,
        (_, "First" or "FirstOrDefault" or "Last" or "LastOrDefault" or "ElementAt" or "Take" or "TakeWhile" or "Skip" or "SkipWhile"
            or "MinBy" or "MaxBy" or "Aggregate" or "Zip" or "Chunk" or "ToList" or "ToArray" or "ToImmutableList" or "ToImmutableArray")
            or ("String", "Join" or "Concat") or ("List" or "ImmutableList" or "ImmutableArray" or "Queue", "AddRange" or ".ctor")
            when HasUnorderedArgument(use) => HashOrder,
        _ => null,
    };

    private static bool ComparesText(IOperation use, ISymbol member) => member is IMethodSymbol method && method.Name switch
    {
        "Compare" or "CompareTo" or "ToUpper" or "ToLower" => IsText(method.ContainingType),
        "Order" or "OrderDescending" or "OrderBy" or "OrderByDescending" or "ThenBy" or "ThenByDescending" or "Min" or "Max" or "MinBy"
            or "MaxBy" or "Sort" => IsText(method.TypeArguments.LastOrDefault() ?? method.ContainingType.TypeArguments.FirstOrDefault()),

        // Skip base constructor arguments: StateMachine switches sorted collections in the initial state to an ordinal comparer.
        ".ctor" or "Create" or "CreateRange" or "ToImmutableSortedSet" or "ToImmutableSortedDictionary" =>
            use.Type is INamedTypeSymbol type && type.Name.Contains("Sorted") && IsText(type.TypeArguments.FirstOrDefault())
            && !use.Syntax.Ancestors().Any(node => node is ConstructorInitializerSyntax or PrimaryConstructorBaseTypeSyntax),
        _ => false,
    };

    private static bool IsUnordered(IOperation? source) => source switch
    {
        IConversionOperation conversion => IsUnordered(conversion.Operand),
        IPropertyReferenceOperation { Property.Name: "Keys" or "Values" } view when IsUnordered(view.Instance) => true,
        IInvocationOperation { TargetMethod.ContainingType.Name: "Enumerable", Type.Name: "IEnumerable" } => HasUnorderedArgument(source),

        // A snapshot or a command fills these interfaces with hash tables. Only an initializer can show something else.
        { Type.Name: "IImmutableSet" or "IImmutableDictionary" } => !StartsSorted(source),
        _ => (source?.Type?.ContainingType ?? source?.Type)?.Name is "Dictionary" or "HashSet" or "ImmutableDictionary"
            or "ImmutableHashSet" or "ConcurrentDictionary" or "FrozenDictionary" or "FrozenSet" or "Hashtable",
    };

    private static bool StartsSorted(IOperation source) =>
        Origins.InitializerOf(source) is { } initial && Origins.Unconverted(initial).Type?.Name.Contains("Sorted") == true;

    private static bool HasUnorderedArgument(IOperation call) =>
        call.ChildOperations.OfType<IArgumentOperation>().Any(argument => IsUnordered(argument.Value));

    private static bool IsSetOrMap(ITypeSymbol? type) =>
        type?.Name is "IImmutableSet" or "IImmutableDictionary"
        || type?.AllInterfaces.Any(each => each.Name is "ISet" or "IDictionary") == true;

    private static bool IsText(ITypeSymbol? type) =>
        type is { SpecialType: SpecialType.System_String }
        || (type is INamedTypeSymbol { IsTupleType: true } tuple && tuple.TypeArguments.Any(IsText));

    private static bool Takes(ISymbol method, params string[] types) =>
        ((IMethodSymbol)method).Parameters.Any(parameter => types.Contains(parameter.Type.Name));

    private static bool IsOfSystem(ISymbol symbol) =>
        symbol.ContainingNamespace is { IsGlobalNamespace: false } outer ? IsOfSystem(outer) : symbol.Name == "System";

    private static DiagnosticDescriptor Hazard(int number, string fault, string remedy) => new(
        $"RAFT{number:000}", $"Code in a state machine {fault}", $"'{{0}}' {fault}, so servers can reach different states. {remedy}.",
        "Determinism", DiagnosticSeverity.Warning, isEnabledByDefault: true, customTags: WellKnownDiagnosticTags.CompilationEnd);
}
