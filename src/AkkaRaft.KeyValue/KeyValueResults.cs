using AkkaRaft.Wire;

namespace AkkaRaft.KeyValue;

/// <summary>A key with its value and metadata.</summary>
/// <param name="KeyBytes">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Revision">The revision that set the value.</param>
/// <param name="CreateRevision">The revision that created the key.</param>
/// <param name="Version">How many times the key was set since it was created.</param>
/// <param name="Lease">The lease that the key is attached to, or 0.</param>
public sealed record KeyEntry(ValueBytes KeyBytes, ValueBytes Value, long Revision, long CreateRevision, long Version, long Lease)
    : IPipedResult
{
    /// <summary>The key as text. A key that is not UTF-8 appears in base64, so use <see cref="KeyBytes"/> to address it.</summary>
    public string Key => KeyBytes.ToString();

    internal static KeyEntry Of(Proto.KeyValue entry) =>
        new(ValueBytes.Of(entry.Key), ValueBytes.Of(entry.Value), entry.ModRevision, entry.CreateRevision, entry.Version, entry.Lease);
}

/// <summary>The result of setting or deleting a key.</summary>
/// <param name="Revision">The store's revision after the command.</param>
/// <param name="Existed">Whether the key had a value before.</param>
public sealed record KeyWritten(long Revision, bool Existed);

/// <summary>The result of reading a key.</summary>
/// <param name="Revision">The store's revision at the time of the read.</param>
/// <param name="Entry">The key with its value; null if the key does not exist.</param>
public sealed record KeyRead(long Revision, KeyEntry? Entry);

/// <summary>The result of a compare-and-set.</summary>
/// <param name="Revision">The store's revision after the command.</param>
/// <param name="Succeeded">Whether the key was as expected, and so was written or removed.</param>
/// <param name="Current">The current entry if the key was not as expected; null if the key does not exist.</param>
public sealed record KeyCompared(long Revision, bool Succeeded, KeyEntry? Current = null);

/// <summary>A page of keys.</summary>
/// <param name="Items">Entries in the byte order of their keys.</param>
/// <param name="More">Whether there are keys after the last of these.</param>
/// <param name="Revision">The revision of the read. Watch from the next revision to get all later changes.</param>
public sealed record KeysListed(IReadOnlyList<KeyEntry> Items, bool More, long Revision = 0) : IPipedResult;

/// <summary>How a key changed.</summary>
public enum KeyEventKind
{
    /// <summary>The key was set.</summary>
    Set = 1,

    /// <summary>The key was deleted.</summary>
    Deleted = 2,

    /// <summary>The key was removed with its lease, which expired or was revoked.</summary>
    Expired = 3,
}

/// <summary>A change of a key.</summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="Entry">
/// The key's new entry. If the key was removed, the revision is that of the removal, the value is empty and the version is 0.
/// </param>
public sealed record KeyEvent(KeyEventKind Kind, KeyEntry Entry) : IPipedResult
{
    /// <summary>The key.</summary>
    public string Key => Entry.Key;

    /// <summary>The new value; empty if the key was removed.</summary>
    public ValueBytes Value => Entry.Value;

    /// <summary>The revision of the change; several events may share one.</summary>
    public long Revision => Entry.Revision;
}

/// <summary>The first message of a subscription. A <see cref="KeyEvent"/> follows for each later change.</summary>
/// <param name="Prefix">The prefix of the keys.</param>
/// <param name="FromRevision">The first revision whose changes are reported.</param>
public sealed record KeysSubscribed(ValueBytes Prefix, long FromRevision);

/// <summary>The last message of a subscription that cannot continue. Failures of nodes and of the network do not cause this.</summary>
/// <param name="Prefix">The prefix of the keys.</param>
/// <param name="Cause">
/// <see cref="WatchCompactedException"/> if changes were missed, <see cref="KeyValueRefusedException"/> if the user lacks a permission, or
/// <see cref="ObjectDisposedException"/> if the client was disposed of.
/// </param>
public sealed record KeySubscriptionFailed(ValueBytes Prefix, Exception Cause);

/// <summary>The result of granting a lease.</summary>
/// <param name="Id">The lease's id.</param>
/// <param name="TimeToLive">The time to live that is granted.</param>
public sealed record LeaseGranted(long Id, TimeSpan TimeToLive);

/// <summary>The result of revoking a lease.</summary>
/// <param name="Found">Whether the lease existed.</param>
/// <param name="RemovedKeys">How many keys were removed with it.</param>
public sealed record LeaseRevoked(bool Found, int RemovedKeys);

/// <summary>The state of a lease.</summary>
/// <param name="TimeToLive">The time to live that was granted.</param>
/// <param name="Remaining">How much of the time to live is left.</param>
/// <param name="Keys">How many keys are attached to the lease.</param>
public sealed record LeaseInfo(TimeSpan TimeToLive, TimeSpan Remaining, int Keys);
