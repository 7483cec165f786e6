using AkkaRaft.KeyValue;
using Grpc.Core;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>The failures of operations, which are counted. Any other exception is a bug in this program.</summary>
internal static class StoreFailures
{
    /// <summary>Whether an exception means that an operation failed.</summary>
    public static bool IsFailure(Exception exception) =>
        exception is RaftRequestException or KeyValueException or RpcException or OperationCanceledException or TimeoutException
            or HttpRequestException or WrongValueException;
}

/// <summary>A read returned an impossible value.</summary>
internal sealed class WrongValueException(string message) : Exception(message);
