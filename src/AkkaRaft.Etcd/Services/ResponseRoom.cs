using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Transport;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Etcd.Services;

/// <summary>
/// One call's part of the <see cref="AnswerBudget"/>: the room for one response at a time. Its connection is its reader. If that stops
/// reading while others wait, the call is aborted, and etcd's clients resume their watches on a new stream.
/// </summary>
internal sealed class ResponseRoom(LocalMember member, HttpContext http) : IResponseRoom
{
    /// <summary>Smaller responses always pass. A connection has 10,000 streams by default, so this must stay small.</summary>
    public const int LargeBytes = 8 << 10;

    /// <summary>How much of a response is given to Kestrel at a time, which copies it.</summary>
    public const int PieceBytes = 32 << 10;

    /// <summary>Base64 and field names make a JSON document larger than its Protobuf message.</summary>
    public const int JsonBytesPerMessageByte = 2;

    /// <summary>The most memory for one response. It leaves room for the state and for all other work.</summary>
    private static readonly long MaxOwnBytes = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 3;

    private AnswerClaim? _claim;
    private TaskCompletionSource? _granted;

    /// <summary>Ends a stream's wait for room. Any other call waits until its caller leaves.</summary>
    public CancellationToken? Ended { get; set; }

    public bool IsWaiting => _granted is not null;

    public bool IsReserved => _claim is not null;

    private AnswerBudget Budget => member.Answers;

    private AnswerReader Reader => EtcdConnection.Of(http)!.Reader;

    public bool TryReserve(KeysSize size)
    {
        if (size.OwnBytes >= LargeBytes && !IsReserved)
        {
            Request(size);
        }

        return !IsWaiting;
    }

    public StoreError? Reserve(KeysSize size)
    {
        if (size.OwnBytes >= LargeBytes && (BytesOf(size) > MaxOwnBytes || size.MessageBytes >= Array.MaxLength))
        {
            return StoreErrors.ResponseExceedsMemory;
        }

        return TryReserve(size) ? null : StoreErrors.TooManyRequests;
    }

    /// <summary>Reserves room for a response that has been built, however little memory it has of its own.</summary>
    public void Request(KeysSize size)
    {
        var granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _granted = Budget.Request(NewClaim(size, granted.SetResult)) ? null : granted;
    }

    /// <inheritdoc cref="AnswerBudget.TryForce" />
    public bool TryForce(KeysSize size)
    {
        if (Budget.TryForce(NewClaim(size, onGranted: null)))
        {
            return true;
        }

        Release();
        return false;
    }

    public async Task<bool> WaitAsync(TimeSpan timeout)
    {
        var cancellation = Ended ?? http.RequestAborted;
        var waiting = _granted?.Task.WaitAsync(timeout, cancellation) ?? Task.CompletedTask;
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _granted = null;
        if (waiting.IsCompletedSuccessfully)
        {
            return true;
        }

        Release();
        cancellation.ThrowIfCancellationRequested();
        member.Store.CountRejection();
        return false;
    }

    /// <summary>Records that the client has taken all earlier parts of the response, and how large the next one is.</summary>
    public void OnProgress(long nextBytes = 0)
    {
        Budget.OnProgress(Reader, nextBytes);
        _claim?.IsBuilding = false;
    }

    public void Release()
    {
        if (_claim is not { } claim)
        {
            return;
        }

        lock (claim)
        {
            _claim = null;
        }

        _granted = null;
        Budget.Release(claim);
    }

    private long BytesOf(KeysSize size) => size.OwnBytes + (http.Features.Get<IServerCallContextFeature>() is null
        ? JsonBytesPerMessageByte * size.MessageBytes
        : Math.Min(size.MessageBytes, PieceBytes));

    private AnswerClaim NewClaim(KeysSize size, Action? onGranted)
    {
        _claim = new AnswerClaim(Reader, BytesOf(size))
        {
            Shared = size.Shared,
            IsBuilding = true,
            OnGranted = onGranted,
            OnEvicted = Abort,
        };
        return _claim;
    }

    /// <summary>The lock keeps the call from ending meanwhile, because Kestrel reuses its context for another request.</summary>
    private void Abort(AnswerClaim evicted)
    {
        lock (evicted)
        {
            if (_claim == evicted)
            {
                http.Abort();
            }
        }
    }
}
