using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Client;

/// <summary>A user of the store.</summary>
internal sealed record Credentials(string Name, Secret Password);

/// <summary>Sends requests as one user. It logs in before the first one, and again when the token has ended.</summary>
internal sealed class StoreConnection(RaftClient client, Credentials? user = null)
{
    private readonly Lock _gate = new();
    private readonly HashSet<Secret> _renewing = [];
    private SharedRenewals? _leases;
    private long _lastWriteHistory;
    private Task _login = Task.CompletedTask;
    private volatile string _token = "";

    /// <summary>Whether this client has tried to log in.</summary>
    /// <remarks>A request without a token would count as a refusal at the server, and raise a false alarm for each new client.</remarks>
    private volatile bool _hasAskedForToken;

    public LogIndex LastWriteIndex { get; private set; }

    /// <summary>Returns what an administrative request can carry instead of a token. It is empty without a user.</summary>
    /// <param name="contactPoint">The server that will check it; null for the leader.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    public async Task<Secret> ProveAsync(string? contactPoint, CancellationToken cancellationToken)
    {
        if (user is null)
        {
            return default;
        }

        var answer = await client.CallAsync(new SaltRequest(user.Name), cancellationToken, contactPoint).ConfigureAwait(false);
        var salt = ByteString.FromBase64(answer.Status!.Salt);
        if (salt.IsEmpty)
        {
            return default;
        }

        var key = await Passwords.KeyOfAsync(client, user.Password, salt, cancellationToken).ConfigureAwait(false);
        return AccessChecks.ProofOf(user.Name, key);
    }

    public async Task<StoreResponse> ProposeAsync(IMessage command, CancellationToken cancellationToken)
    {
        if (user is not null && !_hasAskedForToken)
        {
            await LoginForCommandAsync(user, refusedToken: default, cancellationToken).ConfigureAwait(false);
        }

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

            await LoginForCommandAsync(user, request.Token, cancellationToken).ConfigureAwait(false);
            hasLoggedIn = true;
        }
    }

    public ValueTask<StoreResponse> KeepAliveAsync(long lease, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var renewals = LazyInitializer.EnsureInitialized(
            ref _leases, () => new SharedRenewals(client, (command, _, abandoned) => ProposeAsync(command, abandoned)));
        return renewals.Add(lease).ResponseAsync(cancellationToken);
    }

    public async Task<StoreResponse> QueryAsync(
        IMessage query, CancellationToken cancellationToken, Consistency consistency = default, string? contactPoint = null)
    {
        // A login needs a leader. A local read must work without one if the store has no users.
        if (user is not null && !_hasAskedForToken && !consistency.IsLocal)
        {
            await LoginAsync(user, refusedToken: default).WaitAsync(cancellationToken).ConfigureAwait(false);
        }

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
    public Secret ShareToken()
    {
        var token = _token;
        client.Token = token;
        return token;
    }

    /// <summary>Starts to renew a token.</summary>
    /// <remarks>Only commands renew a token, so a client that only reads needs this. One renewal per token runs at a time.</remarks>
    public void RenewInBackground(Secret token)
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

    private async Task RenewAsync(Secret token)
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

    /// <summary>Logs in before a command, and reports a failure as a rejection of that command.</summary>
    /// <remarks>Whatever has become of the login, the caller's command is not in the log.</remarks>
    private async Task LoginForCommandAsync(Credentials credentials, Secret refusedToken, CancellationToken cancellationToken)
    {
        try
        {
            await LoginAsync(credentials, refusedToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (RaftRequestException failure) when (failure is not ProposalRejectedException)
        {
            var reason = (failure as QueryFailedException)?.Reason ?? RejectionReason.NoLeaderKnown;
            throw new ProposalRejectedException(reason, "the login before it did not succeed", failure.Diagnostics, failure);
        }
    }

    /// <summary>Logs in, unless the refused token has been replaced already. Concurrent requests share one login.</summary>
    private Task LoginAsync(Credentials credentials, Secret refusedToken)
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
            var stored = await client.QueryAsync<StoreResponse>(new StoreRequest(new GetSalt { Name = credentials.Name }))
                .ConfigureAwait(false);
            var key = await Passwords.KeyOfAsync(client, credentials.Password, stored.As<PasswordHash>().Salt, CancellationToken.None)
                .ConfigureAwait(false);
            var login = Passwords.LoginOf(credentials.Name, key);
            var committed = await client.ProposeAsync<StoreResponse>(new StoreRequest(login)).ConfigureAwait(false);
            committed.Result.OrThrow();
            _token = login.Token;
        }
        catch (KeyValueRefusedException refused) when (refused.Reason == StoreErrors.AuthIsOff.Text)
        {
            _token = "";
        }

        _hasAskedForToken = true;
    }
}
