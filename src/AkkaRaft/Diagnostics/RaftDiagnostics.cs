using System.Diagnostics;
using System.Reflection;

namespace AkkaRaft;

/// <summary>
/// The names under which AkkaRaft gives metrics (<c>System.Diagnostics.Metrics</c>) and traces (<see cref="ActivitySource"/>): for
/// <c>AddMeter</c> and <c>AddSource</c> of OpenTelemetry, or a listener. Nothing is measured or traced where nobody listens.
/// </summary>
public static class RaftDiagnostics
{
    /// <summary>The name of the meter. <c>docs/guide/operations.md</c> lists its instruments.</summary>
    public const string MeterName = "AkkaRaft";

    /// <summary>The name of the source of spans.</summary>
    public const string ActivitySourceName = "AkkaRaft";

    /// <summary>The version of the meter and of the source: AkkaRaft's.</summary>
    internal static string Version { get; } =
        typeof(RaftDiagnostics).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0] ?? "";
}
