using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace AkkaRaft.Analyzers;

/// <summary>Recognizes the members of .NET that use the machine's time zone without saying so.</summary>
internal static class LocalTimeZone
{
    /// <summary>How many steps a value is followed back. This also ends a cycle of fields that initialize each other.</summary>
    private const int MaxSteps = 16;

    private static readonly Regex TimeWithOffset = new(@":\d\d(\.\d+)? ?(Z|[+-]\d\d:?\d\d)$");

    public static bool IsUsedBy(IOperation use, ISymbol member) => (member.ContainingType.Name, member.Name) switch
    {
        ("DateTimeOffset", "op_Implicit") => use is IConversionOperation conversion && !HasKnownKind(conversion.Operand),
        ("DateTimeOffset", ".ctor") or ("TimeZoneInfo", "ConvertTimeToUtc") => ConvertsUnknownKind(use, arguments: 1),
        ("TimeZoneInfo", "ConvertTime" or "ConvertTimeBySystemTimeZoneId") => ConvertsUnknownKind(use, arguments: 2),
        ("DateTime", "ToUniversalTime" or "ToFileTime" or "IsDaylightSavingTime") => !HasKnownKind((use as IInvocationOperation)?.Instance),
        ("DateTime", "ToString") => CustomFormatOf(use)?.Contains("z") == true && !HasKnownKind((use as IInvocationOperation)?.Instance),
        ("DateTime" or "DateTimeOffset", "FromFileTime") or ("TimeZone", "CurrentTimeZone") => true,
        ("DateTimeKind", "Local") => use.Parent is not (IBinaryOperation or IPatternOperation or ICaseClauseOperation),
        ("DateTime", "Parse" or "TryParse" or "ParseExact" or "TryParseExact") => !ParsesDateTimeWithoutZone(use),
        ("DateTimeOffset", "Parse" or "TryParse" or "ParseExact" or "TryParseExact") => !ParsesOffsetWithoutZone(use),
        ("Convert", "ToDateTime") => ArgumentsOf(use).FirstOrDefault()?.Value.Type?.SpecialType == SpecialType.System_String,
        _ => false,
    };

    private static bool ConvertsUnknownKind(IOperation call, int arguments) =>
        ArgumentsOf(call).Count() == arguments && ArgumentOfType(call, "DateTime") is { } time && !HasKnownKind(time);

    /// <summary>Whether a <c>DateTime</c> is evidently in UTC, or comes from code that has a warning of its own.</summary>
    private static bool HasKnownKind(IOperation? time, int steps = 0) => steps < MaxSteps && time switch
    {
        null => false,
        IConditionalOperation choice => HasKnownKind(choice.WhenTrue, steps + 1) && HasKnownKind(choice.WhenFalse, steps + 1),
        IBinaryOperation sum => HasKnownKind(sum.LeftOperand, steps + 1),
        IPropertyReferenceOperation { Property.Name: "Date" } date when IsDateTime(date.Instance) => HasKnownKind(date.Instance, steps + 1),
        IInvocationOperation call when IsDateTime(call.Instance) && !call.TargetMethod.Name.StartsWith("To", StringComparison.Ordinal) =>
            HasKnownKind(call.Instance, steps + 1),
        _ when Origins.InitializerOf(time) is { } initial => HasKnownKind(initial, steps + 1),
        _ when ArgumentOfType(time, "DateTimeKind") is { } kind =>
            kind.ConstantValue.Value is (int)DateTimeKind.Utc or (int)DateTimeKind.Local,
        _ when ArgumentOfType(time, "DateTimeStyles") is not null => Has(time, DateTimeStyles.AssumeUniversal),
        _ => DeterminismHazards.MemberOf(time) is { ContainingType.Name: "DateTime" or "DateTimeOffset" or "TimeZoneInfo" } member
            && member.Name is "UtcNow" or "UtcDateTime" or "UnixEpoch" or "FromFileTimeUtc" or "ToUniversalTime" or "ConvertTimeToUtc"
                or "Now" or "Today" or "ToLocalTime" or "LocalDateTime" or "FromFileTime",
    };

    /// <summary>A text with an offset becomes a local time, unless the styles ask for UTC or the format allows no offset.</summary>
    private static bool ParsesDateTimeWithoutZone(IOperation call) =>
        HasUnknownStyles(call)
        || (!Has(call, DateTimeStyles.AssumeLocal) && Has(call, DateTimeStyles.AdjustToUniversal))
        || (!Has(call, DateTimeStyles.AssumeLocal | DateTimeStyles.AssumeUniversal)
            && CustomFormatOf(call)?.IndexOfAny(['z', 'Z', 'K']) < 0);

    /// <summary>A text without an offset gets the local one, unless the styles assume UTC or the format requires one.</summary>
    private static bool ParsesOffsetWithoutZone(IOperation call) =>
        HasUnknownStyles(call) || Has(call, DateTimeStyles.AssumeUniversal) || CustomFormatOf(call)?.Contains("z") == true
        || (ArgumentsOf(call).FirstOrDefault() is { } input && Origins.Unconverted(input.Value).ConstantValue.Value is string text
            && TimeWithOffset.IsMatch(text));

    private static string? CustomFormatOf(IOperation call) =>
        ArgumentsOf(call).FirstOrDefault(argument => argument.Parameter?.Name == "format") is { } format
        && Origins.Unconverted(format.Value).ConstantValue.Value is string { Length: > 1 } text ? text : null;

    private static bool HasUnknownStyles(IOperation call) => ArgumentOfType(call, "DateTimeStyles") is { ConstantValue.HasValue: false };

    private static bool Has(IOperation call, DateTimeStyles any) =>
        ArgumentOfType(call, "DateTimeStyles")?.ConstantValue.Value is int styles && (styles & (int)any) != 0;

    private static bool IsDateTime(IOperation? value) => value?.Type?.SpecialType == SpecialType.System_DateTime;

    private static IOperation? ArgumentOfType(IOperation call, string type) =>
        ArgumentsOf(call).FirstOrDefault(argument => argument.Parameter?.Type.Name == type)?.Value;

    private static IEnumerable<IArgumentOperation> ArgumentsOf(IOperation call) => call.ChildOperations.OfType<IArgumentOperation>();
}
