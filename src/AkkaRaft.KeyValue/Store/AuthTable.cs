using System.Security.Cryptography;
using Access = AkkaRaft.KeyValue.Proto.Permission.Types.Type;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// Users, roles and tokens, and the permission that each request needs. Callers hash passwords and tokens (<see cref="Passwords"/>), so
/// nothing here is slow or secret: every token in this class is a token's id.
/// </summary>
internal sealed class AuthTable(StoreMetadata metadata, LeaseTable leases)
{
    public const string Root = "root";
    public const int MaxRequestBytes = 4096;

    /// <summary>A placeholder token that permits only a login, even if authentication is turned off during the call.</summary>
    public const string Anonymous = "anonymous";

    /// <summary>A token is renewed at most once a minute, so it expires five to six minutes after its last use.</summary>
    private const long TokenLife = 6 * TimeSpan.TicksPerMinute;
    private const long RenewBelow = 5 * TimeSpan.TicksPerMinute;

    private readonly AuthState _state = metadata.Auth;
    private readonly Dictionary<(string User, Access Access), PermittedKeys> _permitted = [];
    private readonly Dictionary<string, int> _tokenCounts = metadata.Auth.Tokens.Values.CountBy(token => token.User).ToDictionary();

    public bool IsEnabled => _state.Secret.Length > 0;

    /// <summary>Returns null for an invalid token.</summary>
    public string? UserOf(string tokenId) => _state.Tokens.TryGetValue(tokenId, out var stored) ? stored.User : null;

    /// <summary>Every command, query and direct read passes this check. Returns null if the request is allowed.</summary>
    public StoreError? Check(IMessage request, string tokenId)
    {
        if (request is HashedLogin or GetSalt)
        {
            return IsEnabled ? null : StoreErrors.AuthIsOff;
        }

        if (tokenId is Passwords.MemberId || (tokenId is "" && !IsEnabled))
        {
            return null;
        }

        if (tokenId is "" or Anonymous)
        {
            return StoreErrors.NoUser;
        }

        if (UserOf(tokenId) is not { } user)
        {
            return StoreErrors.InvalidToken;
        }

        return Allows(user, request) ? null : StoreErrors.Denied;
    }

    public bool Allows(string name, IMessage? request) => _state.Users.TryGetValue(name, out var user) && request switch
    {
        _ when user.Roles.Contains(Root) => true,
        RangeRequest range => Covers(name, Access.Read, new(range.Key, range.RangeEnd)),
        Compare compare => Covers(name, Access.Read, new(compare.Key, compare.RangeEnd)),
        WatchKeys watch => Covers(name, Access.Read, new(watch.Key, watch.RangeEnd)),
        PutRequest put => MayWrite(name, KeyRange.Of(put.Key), put.PrevKv) && CoversLease(name, Access.Write, put.Lease),
        DeleteRangeRequest delete => MayWrite(name, new(delete.Key, delete.RangeEnd), delete.PrevKv),
        TxnRequest txn => Transaction.PartsOf(txn).All(part => part is PutRequest put
                ? MayWrite(name, KeyRange.Of(put.Key), put.PrevKv)
                : part is null or TxnRequest || Allows(name, part))
            && Transaction.PartsOf(txn).OfType<PutRequest>().DistinctBy(put => put.Lease).All(put => Allows(name, put)),
        KeepLeaseAlive keep => user.Roles.Count > 0 && CoversLease(name, Access.Write, keep.Id),
        ListLeases => user.Roles.Count > 0,
        RevokeLease revoke => CoversLease(name, Access.Write, revoke.Id),
        GetLease get => !get.WithKeys || CoversLease(name, Access.Read, get.Id),
        AuthUserGetRequest get => get.Name == name,
        AuthRoleGetRequest get => user.Roles.Contains(get.Role),
        _ => request is GrantLease or GetLimits or AuthStatusRequest or CheckToken { NeedsRoot: false },
    };

    public PasswordHash? PasswordOf(string name) => _state.Users.TryGetValue(name, out var user) ? user.Password : null;

    public bool IsOld(string token) => _state.Tokens.TryGetValue(token, out var stored) && stored.ExpiresAt - metadata.Now < RenewBelow;

    public void Renew(string token)
    {
        if (IsOld(token))
        {
            Issue(token, _state.Tokens[token].User);
        }
    }

    public void ExpireTokens() => EndTokens(_state.Tokens.TakeWhile(token => token.Value.ExpiresAt <= metadata.Now));

    public IMessage? Read(IMessage query) => query switch
    {
        AuthStatusRequest => new AuthStatusResponse { Enabled = IsEnabled, AuthRevision = _state.Revision },
        AuthUserListRequest => new AuthUserListResponse { Users = { _state.Users.Keys.Order(StringComparer.Ordinal) } },
        AuthRoleListRequest => new AuthRoleListResponse { Roles = { _state.Roles.Keys.Order(StringComparer.Ordinal) } },
        AuthUserGetRequest get =>
            WithUser(get.Name, user => new AuthUserGetResponse { Roles = { user.Roles.Order(StringComparer.Ordinal) } }),
        AuthRoleGetRequest get => WithRole(get.Role, role => new AuthRoleGetResponse { Perm = { Sorted(role.Permissions) } }),

        // An unknown name gets a stable salt too, so that the response does not reveal which users exist.
        GetSalt get =>
            new PasswordHash { Salt = PasswordOf(get.Name)?.Salt ?? Passwords.Sign(ByteString.CopyFromUtf8(_state.Secret), get.Name) },
        _ => null,
    };

    public IMessage Apply(IMessage command)
    {
        var result = command.CalculateSize() > MaxRequestBytes ? StoreErrors.TooLarge : Change(command);
        if (result is Ok && command is not HashedLogin)
        {
            _state.Revision++;
            _permitted.Clear();
        }

        return result;
    }

    private static Ok Do(params ReadOnlySpan<Action> steps)
    {
        foreach (var step in steps)
        {
            step();
        }

        return new Ok();
    }

    private static IEnumerable<Permission> Sorted(IEnumerable<Permission> permissions) =>
        permissions.OrderBy(permission => permission.Key, KeyComparer.Instance);

    private static bool Revoke(StoredRole role, ByteString key, ByteString end) =>
        role.Permissions.FirstOrDefault(each => each.Key == key && each.RangeEnd == end) is { } found && role.Permissions.Remove(found);

    private IMessage Change(IMessage command) => command switch
    {
        HashedLogin when !IsEnabled => StoreErrors.AuthIsOff,
        HashedLogin login => IsProven(login) ? Do(() => Issue(login.TokenId, login.Name)) : StoreErrors.WrongPassword,
        EnableAuth when !_state.Users.ContainsKey(Root) => StoreErrors.NoRootUser,
        EnableAuth when !_state.Users[Root].Roles.Contains(Root) => StoreErrors.NoRootRole,
        EnableAuth when PasswordOf(Root) is null => StoreErrors.NoRootPassword,
        EnableAuth enable => Do(() => _state.Secret = IsEnabled ? _state.Secret : enable.Secret),
        AuthDisableRequest => Do(() => _state.Secret = "", _state.Tokens.Clear, _tokenCounts.Clear),
        AuthUserDeleteRequest { Name: Root } or AuthRoleDeleteRequest { Role: Root } or AuthUserRevokeRoleRequest { Name: Root, Role: Root }
            when IsEnabled => StoreErrors.RootIsNeeded,
        AddUser or AuthRoleAddRequest or AuthRoleGrantPermissionRequest
            when _state.Users.Count + _state.Roles.Values.Sum(role => 1 + role.Permissions.Count) >= metadata.Limits.MaxAuthEntries =>
            StoreErrors.AuthIsFull,
        AddUser { Name: "" } => StoreErrors.NoUser,
        AddUser add => _state.Users.TryAdd(add.Name, new StoredUser { Password = add.Password }) ? new Ok() : StoreErrors.UserExists,
        ChangePassword change => WithUser(change.Name, user => Do(() => user.Password = change.Password, () => LogOut(change.Name))),
        AuthUserDeleteRequest delete => _state.Users.Remove(delete.Name) ? Do(() => LogOut(delete.Name)) : StoreErrors.UserNotFound,
        AuthUserGrantRoleRequest grant => WithUser(grant.User, user => grant.Role == Root || _state.Roles.ContainsKey(grant.Role)
            ? Do(() => user.Roles.Remove(grant.Role), () => user.Roles.Add(grant.Role))
            : StoreErrors.RoleNotFound),
        AuthUserRevokeRoleRequest revoke =>
            WithUser(revoke.Name, user => user.Roles.Remove(revoke.Role) ? new Ok() : StoreErrors.RoleNotGranted),
        AuthRoleAddRequest { Name: "" } => StoreErrors.NoRole,
        AuthRoleAddRequest add => _state.Roles.TryAdd(add.Name, new StoredRole()) ? new Ok() : StoreErrors.RoleExists,
        AuthRoleDeleteRequest delete => _state.Roles.Remove(delete.Role)
            ? Do(() => _state.Users.Values.ToList().ForEach(user => user.Roles.Remove(delete.Role)))
            : StoreErrors.RoleNotFound,
        AuthRoleGrantPermissionRequest { Perm: null } => StoreErrors.NoPermission,
        AuthRoleGrantPermissionRequest { Perm: var added } grant =>
            WithRole(grant.Name, role => Do(() => Revoke(role, added.Key, added.RangeEnd), () => role.Permissions.Add(added))),
        AuthRoleRevokePermissionRequest revoke =>
            WithRole(revoke.Role, role => Revoke(role, revoke.Key, revoke.RangeEnd) ? new Ok() : StoreErrors.PermissionNotGranted),
        _ => throw new ArgumentException($"The key-value store has no command {command.GetType().Name}.", nameof(command)),
    };

    private IMessage WithUser(string name, Func<StoredUser, IMessage> use) =>
        _state.Users.TryGetValue(name, out var user) ? use(user) : StoreErrors.UserNotFound;

    private IMessage WithRole(string name, Func<StoredRole, IMessage> use) =>
        _state.Roles.TryGetValue(name, out var role) ? use(role) : StoreErrors.RoleNotFound;

    private bool IsProven(HashedLogin login) => Passwords.IsId(login.TokenId) && PasswordOf(login.Name) is { } password
        && CryptographicOperations.FixedTimeEquals(password.Verifier.Span, login.Verifier.Span);

    /// <summary>If the table is full, the user with the most tokens loses the oldest, so that one user cannot log out the others.</summary>
    private void Issue(string token, string user)
    {
        EndToken(token);
        _state.Tokens.Add(token, new StoredToken { User = user, ExpiresAt = metadata.Now + TokenLife });
        _tokenCounts[user] = _tokenCounts.GetValueOrDefault(user) + 1;
        if (_state.Tokens.Count > metadata.Limits.MaxTokens && _tokenCounts.Values.Max() is var most)
        {
            EndToken(_state.Tokens.First(each => _tokenCounts[each.Value.User] == most).Key);
        }
    }

    private void LogOut(string user) => EndTokens(_state.Tokens.Where(token => token.Value.User == user));

    private void EndTokens(IEnumerable<KeyValuePair<string, StoredToken>> tokens) => tokens.ToList().ForEach(token => EndToken(token.Key));

    private void EndToken(string token)
    {
        if (_state.Tokens.TryGetValue(token, out var ended) && _state.Tokens.Remove(token) && --_tokenCounts[ended.User] == 0)
        {
            _tokenCounts.Remove(ended.User);
        }
    }

    private bool MayWrite(string user, KeyRange range, bool alsoReads) =>
        Covers(user, Access.Write, range) && (!alsoReads || Covers(user, Access.Read, range));

    private bool CoversLease(string user, Access access, long lease) => PermittedTo(user, access).Covers(leases.KeysOf(lease));

    private bool Covers(string user, Access access, KeyRange range) => PermittedTo(user, access).Covers(range);

    /// <summary>Combines the permissions of all the user's roles.</summary>
    private PermittedKeys PermittedTo(string user, Access access)
    {
        if (!_permitted.TryGetValue((user, access), out var keys))
        {
            keys = Combine(_state.Users[user], access);
            _permitted.Add((user, access), keys);
        }

        return keys;
    }

    private PermittedKeys Combine(StoredUser user, Access access) => new(user.Roles
        .SelectMany(role => _state.Roles[role].Permissions)
        .Where(permission => permission.PermType == access || permission.PermType == Access.Readwrite)
        .Select(permission => new KeyRange(permission.Key, permission.RangeEnd)));
}
