using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using Google.Protobuf;
using Grpc.Core;

namespace AkkaRaft.Etcd.Services;

/// <summary>etcd's service <c>Auth</c>. Passwords are hashed here, so that they never reach the log.</summary>
internal static class AuthService
{
    // Hashes wait for a free core, so they get more time than other requests.
    private static readonly TimeSpan HashTimeout = 4 * LocalClient.Timeout;

    /// <summary>The lanes that limit the concurrent logins from each address.</summary>
    /// <remarks>
    /// A login takes the lane of its address before it waits for a core. So a flood of logins from one address leaves room for the others.
    /// </remarks>
    private static readonly SemaphoreSlim[] LoginLanes = [.. Enumerable.Range(0, 256).Select(_ => new SemaphoreSlim(2))];

    public static async ValueTask<AuthEnableResponse> EnableAsync(EtcdCall call, AuthEnableRequest request) =>
        new() { Header = await call.CommitAsync(new EnableAuth { Secret = Passwords.NewToken() }) };

    public static async ValueTask<AuthDisableResponse> DisableAsync(EtcdCall call, AuthDisableRequest request) =>
        new() { Header = await call.CommitAsync(request) };

    public static async ValueTask<AuthStatusResponse> StatusAsync(EtcdCall call, AuthStatusRequest request)
    {
        var read = await call.QueryAsync(request);
        return new AuthStatusResponse(read.As<AuthStatusResponse>()) { Header = call.Header(read.Revision) };
    }

    public static async ValueTask<AuthenticateResponse> AuthenticateAsync(EtcdCall call, AuthenticateRequest request)
    {
        if (request.Name.Length > AuthTable.MaxRequestBytes || request.Password.Length > Passwords.MaxPasswordLength)
        {
            call.LogRefusal(StoreErrors.WrongPassword);
            throw EtcdErrors.Of(StoreErrors.WrongPassword);
        }

        var salt = (await call.QueryAsync(new GetSalt { Name = request.Name })).As<PasswordHash>().Salt;
        var key = await WithHashTimeoutAsync(call, timeout => KeyOfAsync(call, request.Password, salt, timeout));
        var login = Passwords.LoginOf(request.Name, key);
        var header = await call.CommitAsync(login);
        EtcdConnection.Of(call.Http)!.Ticket.Admit();
        return new AuthenticateResponse { Header = header, Token = login.Token };
    }

    public static async ValueTask<AuthUserAddResponse> AddUserAsync(EtcdCall call, AuthUserAddRequest request)
    {
        RefuseHashedPassword(request.HashedPassword);
        var add = new AddUser { Name = request.Name };
        if (request.Options is not { NoPassword: true })
        {
            add.Password = await HashAsync(call, request.Password);
        }

        return new AuthUserAddResponse { Header = await call.CommitAsync(add) };
    }

    public static async ValueTask<AuthUserChangePasswordResponse> ChangePasswordAsync(EtcdCall call, AuthUserChangePasswordRequest request)
    {
        RefuseHashedPassword(request.HashedPassword);
        var change = new ChangePassword { Name = request.Name, Password = await HashAsync(call, request.Password) };
        return new AuthUserChangePasswordResponse { Header = await call.CommitAsync(change) };
    }

    public static async ValueTask<AuthUserGetResponse> GetUserAsync(EtcdCall call, AuthUserGetRequest request)
    {
        var read = await call.QueryAsync(request);
        return new AuthUserGetResponse(read.As<AuthUserGetResponse>()) { Header = call.Header(read.Revision) };
    }

    public static async ValueTask<AuthUserListResponse> ListUsersAsync(EtcdCall call, AuthUserListRequest request)
    {
        var read = await call.QueryAsync(request);
        return new AuthUserListResponse(read.As<AuthUserListResponse>()) { Header = call.Header(read.Revision) };
    }

    public static async ValueTask<AuthUserDeleteResponse> DeleteUserAsync(EtcdCall call, AuthUserDeleteRequest request) =>
        new() { Header = await call.CommitAsync(request) };

    public static async ValueTask<AuthUserGrantRoleResponse> GrantRoleAsync(EtcdCall call, AuthUserGrantRoleRequest request) =>
        new() { Header = await call.CommitAsync(request) };

    public static async ValueTask<AuthUserRevokeRoleResponse> RevokeRoleAsync(EtcdCall call, AuthUserRevokeRoleRequest request) =>
        new() { Header = await call.CommitAsync(request) };

    public static async ValueTask<AuthRoleAddResponse> AddRoleAsync(EtcdCall call, AuthRoleAddRequest request) =>
        new() { Header = await call.CommitAsync(request) };

    public static async ValueTask<AuthRoleGetResponse> GetRoleAsync(EtcdCall call, AuthRoleGetRequest request)
    {
        var read = await call.QueryAsync(request);
        return new AuthRoleGetResponse(read.As<AuthRoleGetResponse>()) { Header = call.Header(read.Revision) };
    }

    public static async ValueTask<AuthRoleListResponse> ListRolesAsync(EtcdCall call, AuthRoleListRequest request)
    {
        var read = await call.QueryAsync(request);
        return new AuthRoleListResponse(read.As<AuthRoleListResponse>()) { Header = call.Header(read.Revision) };
    }

    public static async ValueTask<AuthRoleDeleteResponse> DeleteRoleAsync(EtcdCall call, AuthRoleDeleteRequest request) =>
        new() { Header = await call.CommitAsync(request) };

    public static async ValueTask<AuthRoleGrantPermissionResponse> GrantPermissionAsync(
        EtcdCall call, AuthRoleGrantPermissionRequest request)
    {
        if (request.Perm is { } permission && new KeyRange(permission.Key, permission.RangeEnd).IsEmpty)
        {
            // This is etcd's error for a range that ends before it begins.
            throw EtcdErrors.Of(StoreErrors.RootIsNeeded);
        }

        return new() { Header = await call.CommitAsync(request) };
    }

    public static async ValueTask<AuthRoleRevokePermissionResponse> RevokePermissionAsync(
        EtcdCall call, AuthRoleRevokePermissionRequest request) =>
        new() { Header = await call.CommitAsync(request) };

    // etcd's hashes use bcrypt, which the store cannot check.
    private static void RefuseHashedPassword(string hashedPassword)
    {
        if (hashedPassword.Length > 0)
        {
            throw EtcdErrors.Of(StatusCode.InvalidArgument, "hashedPassword is not supported; send the password");
        }
    }

    private static Task<PasswordHash> HashAsync(EtcdCall call, Secret password) => password.Length > Passwords.MaxPasswordLength
        ? throw EtcdErrors.Of(StatusCode.InvalidArgument, $"a password may have at most {Passwords.MaxPasswordLength} characters")
        : WithHashTimeoutAsync(call, timeout => Passwords.HashAsync(password, timeout));

    private static async Task<ByteString> KeyOfAsync(EtcdCall call, Secret password, ByteString salt, CancellationToken timeout)
    {
        var connection = EtcdConnection.Of(call.Http)!;
        var ofAddress = LoginLanes[(uint)connection.Address.GetHashCode() % LoginLanes.Length];
        return await InLaneAsync(connection.LoginLane, () => InLaneAsync(ofAddress, DeriveAsync, timeout), timeout);

        Task<ByteString> DeriveAsync() => Passwords.KeyOfAsync(call.Member.RaftClient, password, salt, timeout);
    }

    private static async Task<ByteString> InLaneAsync(SemaphoreSlim lane, Func<Task<ByteString>> hash, CancellationToken timeout)
    {
        await lane.WaitAsync(timeout);
        try
        {
            return await hash();
        }
        finally
        {
            lane.Release();
        }
    }

    private static async Task<T> WithHashTimeoutAsync<T>(EtcdCall call, Func<CancellationToken, Task<T>> hash)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Http.RequestAborted);
        timeout.CancelAfter(HashTimeout);
        try
        {
            return await hash(timeout.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // Too many passwords are waiting to be hashed.
            throw EtcdErrors.TooManyRequests;
        }
    }
}
