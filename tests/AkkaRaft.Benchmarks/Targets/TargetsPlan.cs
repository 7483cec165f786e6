using System.Text.Json.Serialization;
using AkkaRaft.Benchmarks.Callers;

namespace AkkaRaft.Benchmarks.Targets;

[JsonConverter(typeof(JsonStringEnumConverter<Part>))]
internal enum Part
{
    Sets,
    Callers,
    Soak,
    Million,
    Idle,
    Budget,
}

/// <summary>What <c>targets</c> measures. Its options describe the values.</summary>
internal sealed record TargetsPlan(
    IReadOnlyList<Part> Parts, int Repeats, double SettleSeconds, double WarmUpSeconds, double Seconds, double SoakSeconds,
    double RestSeconds, double IdleSeconds, int Keys, int MillionKeys, bool AllowBusy, DotNextMemory DotNextMemory)
{
    public const string Default = "default";
    public const string RaftLog = "raft-log";
    public const string EtcdLabel = "etcd";
    public const string DotNextLabel = "DotNext";
    public const int ValueBytes = 256;
    public const int CpuClients = 64;
    public const int SoakClients = 256;
    public const int MillionClients = 1000;
    public static readonly IReadOnlyList<int> ClientCounts = [1, 16, 64, 256, 1000];
    public static readonly IReadOnlyList<int> CallerCounts = [1, 16, 64, 256];

    public bool Has(Part part) => Parts.Contains(part);
}
