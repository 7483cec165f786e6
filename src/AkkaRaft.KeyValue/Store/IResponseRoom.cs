using AkkaRaft.KeyValue.Proto;

namespace AkkaRaft.KeyValue.Store;

/// <summary>One call's part of the budget of answers. A read asks it before it builds a response.</summary>
internal interface IResponseRoom
{
    /// <summary>Whether the last reservation has found no room, and waits for it.</summary>
    bool IsWaiting { get; }

    bool IsReserved { get; }

    /// <summary>Reserves room for a response of any size. Returns false if it has to wait. Small responses always pass.</summary>
    bool TryReserve(KeysSize size);

    /// <summary>Reserves room for a response, or returns why it cannot be built, now or at all.</summary>
    StoreError? Reserve(KeysSize size);

    /// <summary>Waits until the last reservation has its room, so that a second attempt passes. Returns false if it gives up.</summary>
    Task<bool> WaitAsync(TimeSpan timeout);
}
