using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;

namespace AkkaRaft.Client;

/// <summary>Keeps a session open for a client's commands, and gives each command its place in it.</summary>
internal sealed class SessionKeeper(RaftClientSettings settings)
{
    private ClientSession? _current;
    private Call? _opening;

    public SessionId? Id => _current?.Id;

    /// <summary>The last token that the leader has accepted. It serves to close the session.</summary>
    public Secret LastToken { get; private set; }

    /// <summary>The last rejection of a request for a session. It is null again once one is open.</summary>
    public Rejection? OpeningRejection { get; private set; }

    /// <summary>Whether no session is open, and no request for one is pending.</summary>
    public bool MayOpen => _current is null && _opening is not { IsDone: false };

    /// <summary>Whether the client has asked for a session, and has not got it yet.</summary>
    public bool HasAskedToOpen => _opening is not null;

    public bool IsNeededBy(Call call) => settings.Session && call is { InSession: null, IsCommand: true, IsLogin: false };

    public bool IsAwaitedBy(Call call) => IsNeededBy(call) && !call.IsDone;

    /// <summary>Returns the call that opens a session with a user's token.</summary>
    public Call BeginOpening(Secret token)
    {
        _opening = new Call(new ProposeRequest(new OpenSession(settings.SessionTimeout)) { Token = token });
        return _opening;
    }

    /// <summary>Assigns a command its sequence number. Returns false if it must wait for a session, or for room in it.</summary>
    public bool TryAdmit(Call call)
    {
        if (IsNeededBy(call) && _current is { HasRoom: true })
        {
            call.InSession = new SessionSlot(_current, _current.Next());

            // An answer to an attempt in another session must not complete this one.
            call.Id = 0;
        }

        return !IsNeededBy(call);
    }

    public void OnResult(Call call, ResultAnswer result)
    {
        if (call is { IsCommand: true, IsLogin: false })
        {
            LastToken = call.Token;
        }

        // An entry that an operator has skipped opens no session. The client then asks for another one.
        if (call == _opening && result.OpenedSession is { } opened)
        {
            _current = new ClientSession(opened);
            LastToken = call.Request.Token;
            _opening = null;
            OpeningRejection = null;
        }
    }

    public void OnOpeningRejected(Rejection rejection) => OpeningRejection = rejection;

    /// <summary>Forgets the session of a call, unless a later one has replaced it already.</summary>
    public void OnExpired(Call call)
    {
        if (call.InSession?.Session == _current)
        {
            _current = null;
        }
    }
}
