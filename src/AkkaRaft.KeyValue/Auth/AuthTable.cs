using System.Security.Cryptography;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Auth;

/// <summary>
/// Users and roles, with the commands and queries about them. Callers hash passwords and tokens (<see cref="Passwords"/>), so nothing here
/// is slow or secret.
/// </summary>
internal sealed class AuthTable
{
    public const string Root = "root";

    /// <summary>
    /// The size of the largest command about users or roles. With the limit on the number of entries, this limits the size of the table.
    /// </summary>
    public const int MaxRequestBytes = 4096;

    /// <summary>A placeholder token that permits only a login, even if authentication is turned off during the call.</summary>
    public const string Anonymous = "anonymous";

    private readonly StoreMetadata _metadata;
    private readonly AuthState _state;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public AuthTable(StoreMetadata metadata, LeaseTable leases)
    {
        _metadata = metadata;
        _state = metadata.Auth;
        Tokens = new TokenTable(metadata, Gate);
        Permissions = new PermissionRules(_state, leases);
        WithoutLeases = new PermissionRules(_state, new LeaseTable());
        Access = new AccessChecks(this);
    }

    /// <summary>
    /// The lock of the users and roles, which is never held for long. A change holds this lock and the store's, so a reader needs only one.
    /// </summary>
    public Lock Gate { get; } = new();

    public bool IsEnabled => _state.Secret.Length > 0;

    public TokenTable Tokens { get; }

    /// <summary>The rules that check a user's permissions. Use them under the store's lock.</summary>
    public PermissionRules Permissions { get; }

    /// <summary>The rules of <c>Permissions</c>, as if no lease had keys. Use them under <see cref="Gate"/>.</summary>
    public PermissionRules WithoutLeases { get; }

    public AccessChecks Access { get; }

    /// <summary>Completes at the next change of users or roles.</summary>
    public Task WhenChanged => Volatile.Read(ref _changed).Task;

    private bool IsFull =>
        _state.Users.Count + _state.Roles.Values.Sum(role => 1 + role.Permissions.Count) >= _metadata.Limits.MaxAuthEntries;

    /// <summary>
    /// Returns why a request is refused, or null if it is allowed. Every command, query and direct read passes this check.
    /// </summary>
    public StoreError? Check(IMessage request, string tokenId)
    {
        var isBlocked = _metadata.RunningImport is not null && StoreImport.Blocks(request);
        return isBlocked ? StoreErrors.Importing : CheckUser(request, tokenId, Permissions);
    }

    public StoreError? CheckUser(IMessage request, string tokenId, PermissionRules permissions)
    {
        // As in etcd 3.7, a client can ask whether it must log in.
        if (request is AuthStatusRequest && tokenId is ("" or Anonymous))
        {
            return null;
        }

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

        if (Tokens.UserOf(tokenId) is not { } user)
        {
            return StoreErrors.InvalidToken;
        }

        return permissions.Allows(user, request) ? null : StoreErrors.Denied;
    }

    public PasswordHash? PasswordOf(string name) => _state.Users.TryGetValue(name, out var user) ? user.Password : null;

    /// <summary>Returns the login that a token belongs to, or null for an invalid token.</summary>
    public UserLogin? LoginOf(string tokenId) =>
        Tokens.UserOf(tokenId) is { } user && PasswordOf(user) is { } password ? new UserLogin(user, password.Salt) : null;

    public bool HasVerifier(string name, ByteString verifier) =>
        PasswordOf(name) is { } password && CryptographicOperations.FixedTimeEquals(password.Verifier.Span, verifier.Span);

    /// <summary>Completes <see cref="WhenChanged"/>.</summary>
    public void SignalChange() =>
        Interlocked.Exchange(ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    public IMessage Status() => new AuthStatusResponse { Enabled = IsEnabled, AuthRevision = _state.Revision };

    public IMessage ListUsers() => new AuthUserListResponse { Users = { _state.Users.Keys.Order(StringComparer.Ordinal) } };

    public IMessage ListRoles() => new AuthRoleListResponse { Roles = { _state.Roles.Keys.Order(StringComparer.Ordinal) } };

    public IMessage GetUser(string name)
    {
        if (!_state.Users.TryGetValue(name, out var user))
        {
            return StoreErrors.UserNotFound;
        }

        return new AuthUserGetResponse { Roles = { user.Roles.Order(StringComparer.Ordinal) } };
    }

    public IMessage GetRole(string name)
    {
        if (!_state.Roles.TryGetValue(name, out var role))
        {
            return StoreErrors.RoleNotFound;
        }

        if (name == Root)
        {
            var everything = new Permission { PermType = Permission.Types.Type.Readwrite, RangeEnd = KeyRange.Zero };
            return new AuthRoleGetResponse { Perm = { everything } };
        }

        return new AuthRoleGetResponse { Perm = { role.Permissions.OrderBy(permission => permission.Key, KeyComparer.Instance) } };
    }

    /// <summary>
    /// Returns a user's salt. An unknown name gets a stable salt too, so that the response does not reveal which users exist.
    /// </summary>
    public PasswordHash SaltOf(string name) =>
        new() { Salt = PasswordOf(name)?.Salt ?? Passwords.Sign(ByteString.CopyFromUtf8(_state.Secret), name) };

    public IMessage LogIn(HashedLogin login)
    {
        if (!IsEnabled)
        {
            return StoreErrors.AuthIsOff;
        }

        if (!Passwords.IsId(login.TokenId) || !HasVerifier(login.Name, login.Verifier))
        {
            return StoreErrors.WrongPassword;
        }

        Tokens.Issue(login.TokenId, login.Name);
        return new Ok();
    }

    public IMessage Enable(string secret)
    {
        if (!_state.Users.TryGetValue(Root, out var root))
        {
            return StoreErrors.NoRootUser;
        }

        if (!root.Roles.Contains(Root))
        {
            return StoreErrors.NoRootRole;
        }

        if (root.Password is null)
        {
            return StoreErrors.NoRootPassword;
        }

        if (!IsEnabled)
        {
            _state.Secret = secret;
        }

        return Changed();
    }

    public IMessage Disable()
    {
        _state.Secret = "";
        Tokens.Clear();
        return Changed();
    }

    public IMessage AddUser(string name, PasswordHash? password)
    {
        if (IsFull)
        {
            return StoreErrors.AuthIsFull;
        }

        if (name.Length == 0)
        {
            return StoreErrors.NoUser;
        }

        if (_state.Users.ContainsKey(name))
        {
            return StoreErrors.UserExists;
        }

        _state.Users.Add(name, new StoredUser { Password = password });
        return Changed();
    }

    public IMessage ChangePassword(string name, PasswordHash? password)
    {
        if (!_state.Users.TryGetValue(name, out var user))
        {
            return StoreErrors.UserNotFound;
        }

        user.Password = password;
        Tokens.LogOut(name);
        return Changed();
    }

    public IMessage DeleteUser(string name)
    {
        if (IsEnabled && name == Root)
        {
            return StoreErrors.RootIsNeeded;
        }

        if (!_state.Users.Remove(name))
        {
            return StoreErrors.UserNotFound;
        }

        Tokens.LogOut(name);
        return Changed();
    }

    public IMessage GrantRole(string name, string role)
    {
        if (!_state.Users.TryGetValue(name, out var user))
        {
            return StoreErrors.UserNotFound;
        }

        // As in etcd, the role root can be granted without having been added.
        if (role != Root && !_state.Roles.ContainsKey(role))
        {
            return StoreErrors.RoleNotFound;
        }

        // A role that is granted again moves to the end. The digest depends on this order.
        user.Roles.Remove(role);
        user.Roles.Add(role);
        return Changed();
    }

    public IMessage RevokeRole(string name, string role)
    {
        if (IsEnabled && name == Root && role == Root)
        {
            return StoreErrors.RootIsNeeded;
        }

        if (!_state.Users.TryGetValue(name, out var user))
        {
            return StoreErrors.UserNotFound;
        }

        if (!user.Roles.Remove(role))
        {
            return StoreErrors.RoleNotGranted;
        }

        return Changed();
    }

    public IMessage AddRole(string name)
    {
        if (IsFull)
        {
            return StoreErrors.AuthIsFull;
        }

        if (name.Length == 0)
        {
            return StoreErrors.NoRole;
        }

        if (_state.Roles.ContainsKey(name))
        {
            return StoreErrors.RoleExists;
        }

        _state.Roles.Add(name, new StoredRole());
        return Changed();
    }

    public IMessage DeleteRole(string name)
    {
        if (IsEnabled && name == Root)
        {
            return StoreErrors.RootIsNeeded;
        }

        if (!_state.Roles.Remove(name))
        {
            return StoreErrors.RoleNotFound;
        }

        foreach (var user in _state.Users.Values)
        {
            user.Roles.Remove(name);
        }

        return Changed();
    }

    /// <summary>Grants a permission to a role. It replaces the role's permission for the same range, if there is one.</summary>
    public IMessage GrantPermission(string name, Permission? permission)
    {
        if (IsFull)
        {
            return StoreErrors.AuthIsFull;
        }

        if (permission is null)
        {
            return StoreErrors.NoPermission;
        }

        if (!_state.Roles.TryGetValue(name, out var role))
        {
            return StoreErrors.RoleNotFound;
        }

        RemovePermission(role, new KeyRange(permission.Key, permission.RangeEnd));
        role.Permissions.Add(permission);
        return Changed();
    }

    public IMessage RevokePermission(string name, KeyRange range)
    {
        if (!_state.Roles.TryGetValue(name, out var role))
        {
            return StoreErrors.RoleNotFound;
        }

        if (!RemovePermission(role, range))
        {
            return StoreErrors.PermissionNotGranted;
        }

        return Changed();
    }

    private static bool RemovePermission(StoredRole role, KeyRange range)
    {
        var found = role.Permissions.FirstOrDefault(each => each.Key == range.Key && each.RangeEnd == range.End);
        return found is not null && role.Permissions.Remove(found);
    }

    /// <summary>Completes a change of users or roles.</summary>
    private Ok Changed()
    {
        _state.Revision++;
        Permissions.ClearCache();
        WithoutLeases.ClearCache();
        SignalChange();
        return new Ok();
    }
}
