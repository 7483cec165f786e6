using System.Diagnostics;
using System.Reflection;

namespace AkkaRaft;

/// <summary>The names to pass to OpenTelemetry's <c>AddMeter</c> and <c>AddSource</c>. Nothing is recorded without a listener.</summary>
public static class RaftDiagnostics
{
    /// <summary>The name of the meter. <c>docs/guide/reference/metrics.md</c> lists its instruments.</summary>
    public const string MeterName = "AkkaRaft";

    /// <summary>The name of the <see cref="ActivitySource"/>.</summary>
    public const string ActivitySourceName = "AkkaRaft";

    internal static string Version { get; } =
        typeof(RaftDiagnostics).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion.Split('+')[0] ?? "";
}
