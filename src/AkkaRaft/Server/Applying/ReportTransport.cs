using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>Carries the protocol's reports on the state machine between members. Tokens travel with them.</summary>
internal sealed class ReportTransport(RaftSettings settings, ServerContext server, PeerTransport peers, StateMachineFactory stateMachines)
{
    /// <summary>The last term whose leader has sent its token. A leader that restarts has a new token, and a new term.</summary>
    private Term _leaderTokenTerm;

    public IEnumerable<ServerId> OtherMembers => server.Protocol.Configuration.Members.Where(member => member != server.Id);

    public void Send(StateReport report)
    {
        var message = new ReportMessage(settings.ClusterId, report)
        {
            Token = stateMachines.Attached is null ? default : stateMachines.MemberTokens.Own,
        };
        peers.Directory.Tell(report.To, message, server.Self);
    }

    /// <summary>Sends this server's report to all members, and asks for theirs.</summary>
    public void AskAll()
    {
        foreach (var member in OtherMembers)
        {
            Ask(member);
        }
    }

    public void AskForLeaderToken()
    {
        if (stateMachines.Attached is null || server.Protocol.Leader is not { } leader || _leaderTokenTerm == server.CurrentTerm)
        {
            return;
        }

        if (leader == server.Id)
        {
            stateMachines.MemberTokens.OfLeader = stateMachines.MemberTokens.Own;
        }
        else
        {
            Ask(leader);
        }
    }

    /// <summary>Keeps the token of a message. Returns false if the protocol must not see its report.</summary>
    public bool Accept(ReportMessage message)
    {
        var report = message.Report;
        if (!server.Protocol.Accepts(report) || !peers.Filter.Accepts(message.Route))
        {
            return false;
        }

        if (report.From == server.Protocol.Leader)
        {
            stateMachines.MemberTokens.OfLeader = message.Token;
            _leaderTokenTerm = server.CurrentTerm;
        }

        return true;
    }

    private void Ask(ServerId member) => Send(server.Protocol.ReportTo(member, wantsReply: true));
}
