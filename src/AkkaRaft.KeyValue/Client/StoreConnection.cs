using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Client;

/// <summary>A user of the store. The text form leaves out the password.</summary>
internal sealed record Credentials(string Name, string Password)
{
    public override string ToString() => Name;
}

/// <summary>Sends requests as one user. It logs in when the store first requires a token, and again when the token has expired.</summary>
internal sealed class StoreConnection(RaftClient client, Credentials? user = null)
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _renewing = [];
    private long _lastWriteHistory;
    private Task _login = Task.CompletedTask;
    private volatile string _token = "";

    public LogIndex LastWriteIndex { get; private set; }

    /// <summary>The user's name and password as the token of an administrative request; empty without a user.</summary>
    public string PasswordToken => user is null ? "" : PasswordChecks.TokenOf(user.Name, user.Password);

    public async Task<StoreResponse> ProposeAsync(IMessage command, CancellationToken cancellationToken)
    {
        var hasLoggedIn = false;
        while (true)
        {
            var request = new StoreRequest(command, _token);
            var committed = await client.ProposeAsync<StoreResponse>(request, cancellationToken).ConfigureAwait(false);
            RecordWrite(committed.Index);
            if (user is null || hasLoggedIn || !NeedsLogin(committed.Result))
            {
                return committed.Result;
            }

            await LoginAsync(user, request.Token).WaitAsync(cancellationToken).ConfigureAwait(false);
            hasLoggedIn = true;
        }
    }

    public async Task<StoreResponse> QueryAsync(
        IMessage query, CancellationToken cancellationToken, Consistency consistency = default, string? contactPoint = null)
    {
        var hasLoggedIn = false;
        while (true)
        {
            var request = new StoreRequest(query, _token);
            var response =
                await client.QueryAsync<StoreResponse>(request, consistency, contactPoint, cancellationToken).ConfigureAwait(false);
            if (response.TokenIsOld)
            {
                RenewInBackground(request.Token);
            }

            if (user is null || hasLoggedIn || !NeedsLogin(response))
            {
                return response;
            }

            await LoginAsync(user, request.Token).WaitAsync(cancellationToken).ConfigureAwait(false);
            hasLoggedIn = true;
            if (consistency.IsLocal)
            {
                // A follower must apply the login before it can accept the token.
                consistency = Consistency.LinearizableLocal;
            }
        }
    }

    /// <summary>Makes the Raft client send this user's token with administrative requests, and returns the token.</summary>
    public string ShareToken()
    {
        var token = _token;
        client.Token = token;
        return token;
    }

    /// <summary>Only commands renew a token, so a client that only reads needs this. One renewal per token runs at a time.</summary>
    public void RenewInBackground(string token)
    {
        lock (_gate)
        {
            if (!_renewing.Add(token))
            {
                return;
            }
        }

        _ = RenewAsync(token);
    }

    private async Task RenewAsync(string token)
    {
        try
        {
            await client.ProposeAsync(new StoreRequest(new CheckToken(), token)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException)
        {
            BoundedLog.For(client.System, typeof(StoreConnection)).Debug(failure, "Cannot renew a token. The next read will try again.");
        }

        lock (_gate)
        {
            _renewing.Remove(token);
        }
    }

    private void RecordWrite(LogIndex index)
    {
        lock (_gate)
        {
            // Replies can arrive out of order, but an index from another history means nothing in this one.
            var history = client.History;
            LastWriteIndex = history == _lastWriteHistory ? LogIndex.Max(LastWriteIndex, index) : index;
            _lastWriteHistory = history;
        }
    }

    private static bool NeedsLogin(StoreResponse response) =>
        response.Body is StoreError && (response.Is(StoreErrors.NoUser) || response.Is(StoreErrors.InvalidToken));

    /// <summary>Concurrent requests share one login.</summary>
    private Task LoginAsync(Credentials credentials, string refusedToken)
    {
        lock (_gate)
        {
            if (_login.IsCompleted && _token == refusedToken)
            {
                _login = ReplaceTokenAsync(credentials);
            }

            return _login;
        }
    }

    private async Task ReplaceTokenAsync(Credentials credentials)
    {
        try
        {
            var issued = await Passwords.LoginAsync(client, credentials.Name, credentials.Password, default).ConfigureAwait(false);
            _token = issued.Token;
        }
        catch (KeyValueRefusedException refused) when (refused.Reason == StoreErrors.AuthIsOff.Text)
        {
            _token = "";
        }
    }
}
