using AkkaRaft.KeyValue.Proto;
using static AkkaRaft.KeyValue.KeyValueError;

namespace AkkaRaft.KeyValue.Store;

/// <summary>The store's errors. etcd clients recognize them by their exact text, so these texts must not change.</summary>
internal static class StoreErrors
{
    public static StoreError EmptyKey => Of(InvalidArgument, "key is not provided");
    public static StoreError KeyNotFound => Of(InvalidArgument, "key not found");
    public static StoreError ValueProvided => Of(InvalidArgument, "value is provided");
    public static StoreError LeaseProvided => Of(InvalidArgument, "lease is provided");
    public static StoreError TooManyOperations => Of(InvalidArgument, "too many operations in txn request");
    public static StoreError DuplicateKey => Of(InvalidArgument, "duplicate key given in txn request");
    public static StoreError InvalidSort => Of(InvalidArgument, "invalid sort option");
    public static StoreError TooLarge => Of(InvalidArgument, "request is too large");
    public static StoreError NoUser => Of(InvalidArgument, "user name is empty");
    public static StoreError NoRole => Of(InvalidArgument, "role name is empty");
    public static StoreError WrongPassword => Of(InvalidArgument, "authentication failed, invalid user ID or password");
    public static StoreError NoPermission => Of(InvalidArgument, "permission not given");
    public static StoreError RootIsNeeded => Of(InvalidArgument, "invalid auth management");
    public static StoreError InvalidLimits =>
        Of(InvalidArgument, "the quota and the counts must be positive, and no limit may be negative");
    public static StoreError WriteAsQuery => Of(InvalidArgument, "a write is a command; send it with Raft.Propose or ProposeAsync");
    public static StoreError LeaseNotFound => Of(NotFound, "requested lease not found");
    public static StoreError Denied => Of(PermissionDenied, "permission denied");
    public static StoreError NoSpace => Of(ResourceExhausted, "mvcc: database space exceeded");
    public static StoreError ResponseTooLarge => Of(ResourceExhausted, "response is too large; read the keys separately");
    public static StoreError ResponseExceedsMemory =>
        Of(ResourceExhausted, "response is too large for the member's memory; read the keys in pages, with a limit");
    public static StoreError TooManyRequests => Of(ResourceExhausted, "too many requests");
    public static StoreError TooManyKeys =>
        Of(ResourceExhausted, "too many keys for one request; delete smaller ranges, or raise the limit on keys per write");
    public static StoreError AuthIsFull => Of(ResourceExhausted, "too many users, roles or permissions");
    public static StoreError LeaseExists => Of(FailedPrecondition, "lease already exists");
    public static StoreError NoRootUser => Of(FailedPrecondition, "root user does not exist");
    public static StoreError NoRootRole => Of(FailedPrecondition, "root user does not have root role");
    public static StoreError NoRootPassword => Of(FailedPrecondition, "root user does not have a password");
    public static StoreError AuthIsOff => Of(FailedPrecondition, "authentication is not enabled");
    public static StoreError UserExists => Of(FailedPrecondition, "user name already exists");
    public static StoreError UserNotFound => Of(FailedPrecondition, "user name not found");
    public static StoreError RoleExists => Of(FailedPrecondition, "role name already exists");
    public static StoreError RoleNotFound => Of(FailedPrecondition, "role name not found");
    public static StoreError RoleNotGranted => Of(FailedPrecondition, "role is not granted to the user");
    public static StoreError PermissionNotGranted => Of(FailedPrecondition, "permission is not granted to the role");
    public static StoreError Importing => Of(FailedPrecondition, "an import is running; try again when it has ended");
    public static StoreError NotEmpty => Of(FailedPrecondition, "the store has keys or leases; an import needs an empty one");
    public static StoreError NoImport => Of(FailedPrecondition, "the import is not running; it was canceled, or was silent for too long");
    public static StoreError ImportDiffers => Of(FailedPrecondition, "the imported keys or leases are invalid, or differ from the source");
    public static StoreError Compacted => Of(OutOfRange, "mvcc: required revision has been compacted");
    public static StoreError FutureRevision => Of(OutOfRange, "mvcc: required revision is a future revision");
    public static StoreError LeaseTooLong => Of(OutOfRange, "too large lease TTL");
    public static StoreError InvalidToken => Of(Unauthenticated, "invalid auth token");

    private static StoreError Of(KeyValueError code, string text) => new() { Code = (int)code, Text = text };
}
