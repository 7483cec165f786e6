namespace AkkaRaft.KeyValue;

/// <summary>A request to the store failed, and nothing was written.</summary>
public abstract class KeyValueException : Exception
{
    private protected KeyValueException(string message)
        : base(message)
    {
    }
}

/// <summary>A lease does not exist: it has expired or was revoked, and its keys are removed.</summary>
public sealed class LeaseLostException : KeyValueException
{
    /// <summary>Creates the exception.</summary>
    public LeaseLostException(long lease)
        : base($"There is no lease {lease}: it has expired or was revoked, and its keys were removed.") => Lease = lease;

    /// <summary>The lease.</summary>
    public long Lease { get; }
}

/// <summary>A value was read as text, but its bytes are not UTF-8. Read <see cref="ValueBytes.Memory"/> instead.</summary>
public sealed class ValueNotTextException : KeyValueException
{
    internal ValueNotTextException(int length)
        : base($"The value is not text: its {length} bytes are not valid UTF-8. Read it as bytes.")
    {
    }
}

/// <summary>A watch has missed events because they were compacted. List the keys, and watch from the next revision.</summary>
public sealed class WatchCompactedException : KeyValueException
{
    internal WatchCompactedException(string prefix, long revision, long compactedRevision)
        : base($"'{prefix}' cannot be watched from revision {revision} on: events up to revision {compactedRevision} are no longer kept."
            + " List the keys, and watch from the revision after the list.") =>
        CompactedRevision = compactedRevision;

    /// <summary>Events up to this revision are compacted.</summary>
    public long CompactedRevision { get; }
}

/// <summary>The store refused a request.</summary>
public sealed class KeyValueRefusedException : KeyValueException
{
    internal KeyValueRefusedException(StoreError error)
        : base($"The store refused the request: {error.Text}.{AdviceFor(error)}") =>
            (Error, Reason) = ((KeyValueError)error.Code, error.Text);

    /// <summary>The kind of error.</summary>
    public KeyValueError Error { get; }

    /// <summary>etcd's text for the error, such as "permission denied".</summary>
    public string Reason { get; }

    private static string AdviceFor(StoreError error) =>
        error.Equals(StoreErrors.NoUser) ? " Authentication is on, so specify a user and a password."
        : error.Equals(StoreErrors.Denied) ? " Grant the permission to one of the user's roles."
        : error.Equals(StoreErrors.NoSpace) ? " Delete keys, or raise the quota or the memory limit. Then clear the alarm."
        : "";
}

/// <summary>Why the store refused a request. The numbers are gRPC status codes.</summary>
public enum KeyValueError
{
    /// <summary>The request is malformed, or the user or the password is missing or wrong.</summary>
    InvalidArgument = 3,

    /// <summary>A lease does not exist.</summary>
    NotFound = 5,

    /// <summary>The user lacks a permission.</summary>
    PermissionDenied = 7,

    /// <summary>The store has exceeded its quota, or the response would be too large.</summary>
    ResourceExhausted = 8,

    /// <summary>The request conflicts with the existing leases, users or roles.</summary>
    FailedPrecondition = 9,

    /// <summary>A revision is compacted, or does not exist yet.</summary>
    OutOfRange = 11,

    /// <summary>The token is invalid or has expired.</summary>
    Unauthenticated = 16,
}
