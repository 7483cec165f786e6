namespace AkkaRaft.Etcd;

internal static class AuthService
{
    public static async ValueTask<StoreResponse> HandleAsync(EtcdCall call, IMessage request)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Ended);
        timeout.CancelAfter(4 * LocalMember.Timeout);
        try
        {
            return request switch
            {
                AuthenticateRequest { Name.Length: > AuthTable.MaxRequestBytes } => new(StoreErrors.WrongPassword, 0),
                AuthenticateRequest login => await AuthenticateAsync(login),
                AuthUserAddRequest { HashedPassword: not "" } or AuthUserChangePasswordRequest { HashedPassword: not "" } =>
                    throw EtcdErrors.Of(StatusCode.InvalidArgument, "hashedPassword is not supported; send the password"),
                AuthUserAddRequest { Options.NoPassword: true } add => await call.WriteAsync(new AddUser { Name = add.Name }),
                AuthUserAddRequest add => await call.WriteAsync(new AddUser { Name = add.Name, Password = await HashAsync(add.Password) }),
                AuthUserChangePasswordRequest change =>
                    await call.WriteAsync(new ChangePassword { Name = change.Name, Password = await HashAsync(change.Password) }),
                AuthEnableRequest => await call.WriteAsync(new EnableAuth { Secret = Passwords.NewToken() }),
                AuthStatusRequest or AuthUserGetRequest or AuthUserListRequest or AuthRoleGetRequest or AuthRoleListRequest =>
                    await call.Member.ReadAsync(request, call.Token),
                _ => await call.WriteAsync(request),
            };
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            // Too many passwords are waiting to be hashed.
            throw EtcdErrors.TooManyRequests;
        }

        async Task<StoreResponse> AuthenticateAsync(AuthenticateRequest login)
        {
            var (token, revision) = await Passwords.LoginAsync(call.Member.Client, login.Name, login.Password, timeout.Token);
            return new StoreResponse(new AuthenticateResponse { Token = token }, revision);
        }

        async Task<PasswordHash> HashAsync(string password)
        {
            await call.Member.RequireRootAsync(call.Token);
            return await Passwords.HashAsync(password, timeout.Token);
        }
    }
}
