namespace AkkaRaft.EndToEnd.Harness;

/// <summary>The limits that .NET derives from a container's. No kernel enforces them, but a process that exceeds its heap fails.</summary>
internal static class MemoryLimit
{
    /// <summary>What docs/guide/tuning.md gives for 20 MiB of values.</summary>
    public const long SmallContainer = 540L << 20;

    public static Dictionary<string, string> EnvironmentOf(long limit) => new()
    {
        ["DOTNET_GCTotalPhysicalMemory"] = $"{limit:x}",
        ["DOTNET_GCHeapHardLimit"] = $"{limit * 3 / 4:x}",
    };
}
