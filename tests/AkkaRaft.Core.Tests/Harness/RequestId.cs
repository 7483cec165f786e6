namespace AkkaRaft.Core.Engine;

/// <summary>A request that is only a number, for the specs of the core and for the simulator.</summary>
internal sealed record RequestId(long Value) : IRequest
{
    public static long Of(IRequest request) => ((RequestId)request).Value;

    public override string ToString() => $"#{Value}";
}
