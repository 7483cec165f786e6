namespace AkkaRaft.KeyValue;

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
