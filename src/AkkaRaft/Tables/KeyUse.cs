namespace AkkaRaft.Tables;

/// <summary>What a key is encoded for. All uses give the same bytes, but they refuse different keys.</summary>
internal enum KeyUse
{
    /// <summary>A position among the rows. It need not be a key that a row could have.</summary>
    Bound,

    /// <summary>Finds or removes a row. The key must be equal to the one that its bytes stand for.</summary>
    Lookup,

    /// <summary>Writes a row. A range will return the key, so it must come back exactly as it is.</summary>
    Store,
}
