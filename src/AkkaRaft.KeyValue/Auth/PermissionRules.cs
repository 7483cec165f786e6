using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using Access = AkkaRaft.KeyValue.Proto.Permission.Types.Type;

namespace AkkaRaft.KeyValue.Auth;

/// <summary>Says which permission each request needs. A request that is not listed here needs the role root.</summary>
internal sealed class PermissionRules(AuthState state, LeaseTable leases)
{
    private readonly Dictionary<UserAccess, PermittedKeys> _permitted = [];

    public bool Allows(string name, IMessage request)
    {
        if (!state.Users.TryGetValue(name, out var user))
        {
            return false;
        }

        if (user.Roles.Contains(AuthTable.Root))
        {
            return true;
        }

        return request switch
        {
            RangeRequest range => Covers(name, Access.Read, new(range.Key, range.RangeEnd)),
            Compare compare => Covers(name, Access.Read, new(compare.Key, compare.RangeEnd)),
            WatchKeys watch => Covers(name, Access.Read, new(watch.Key, watch.RangeEnd)),
            PutRequest put => MayWrite(name, KeyRange.Of(put.Key), put.PrevKv) && CoversLease(name, Access.Write, put.Lease),
            DeleteRangeRequest delete => MayWrite(name, new(delete.Key, delete.RangeEnd), delete.PrevKv),
            TxnRequest txn => AllowsTransaction(name, txn),
            KeepLeaseAlive keep => user.Roles.Count > 0 && CoversLease(name, Access.Write, keep.Id),
            KeepLeasesAlive keep => user.Roles.Count > 0 && keep.Ids.All(id => CoversLease(name, Access.Write, id)),
            ListLeases => user.Roles.Count > 0,
            RevokeLease revoke => CoversLease(name, Access.Write, revoke.Id),
            GetLease get => !get.WithKeys || CoversLease(name, Access.Read, get.Id),
            AuthUserGetRequest get => get.Name == name,
            AuthRoleGetRequest get => user.Roles.Contains(get.Role),
            GrantLease or GetLimits or AuthStatusRequest or CheckToken { NeedsRoot: false } => true,
            _ => false,
        };
    }

    /// <summary>Forgets which keys the users may access. Call this after users or roles have changed.</summary>
    public void ClearCache() => _permitted.Clear();

    private bool AllowsTransaction(string name, TxnRequest txn)
    {
        var parts = RequestRules.PartsOf(txn);
        if (!parts.All(part => AllowsPart(name, part)))
        {
            return false;
        }

        // Checking a lease can be slow, so each is checked once, however many puts use it.
        return parts.OfType<PutRequest>().Select(put => put.Lease).Distinct().All(lease => CoversLease(name, Access.Write, lease));
    }

    private bool AllowsPart(string name, IMessage? part) => part switch
    {
        // The parts of a nested transaction are listed separately, and an empty operation is refused later.
        null or TxnRequest => true,
        PutRequest put => MayWrite(name, KeyRange.Of(put.Key), put.PrevKv),
        _ => Allows(name, part),
    };

    private bool MayWrite(string user, KeyRange range, bool alsoReads) =>
        Covers(user, Access.Write, range) && (!alsoReads || Covers(user, Access.Read, range));

    private bool CoversLease(string user, Access access, long lease) => PermittedTo(new(user, access)).Covers(leases.KeysOf(lease));

    private bool Covers(string user, Access access, KeyRange range) => PermittedTo(new(user, access)).Covers(range);

    private PermittedKeys PermittedTo(UserAccess wanted)
    {
        if (!_permitted.TryGetValue(wanted, out var keys))
        {
            keys = Combine(state.Users[wanted.User], wanted.Access);
            _permitted.Add(wanted, keys);
        }

        return keys;
    }

    /// <summary>Combines the permissions of all the user's roles.</summary>
    private PermittedKeys Combine(StoredUser user, Access access) => new(user.Roles
        .SelectMany(role => state.Roles[role].Permissions)
        .Where(permission => permission.PermType == access || permission.PermType == Access.Readwrite)
        .Select(permission => new KeyRange(permission.Key, permission.RangeEnd)));

    private readonly record struct UserAccess(string User, Access Access);
}
