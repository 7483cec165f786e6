using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;

namespace AkkaRaft.Tests.Server;

/// <summary>A fake leader that gives clients scripted answers, for cases that a real leader rarely produces.</summary>
internal sealed class ScriptedServer : ReceiveActor
{
    public const string Address = "akka://test/user/scripted";

    public static readonly ServerId Id = new("scripted");

    public static readonly Term SomeTerm = new(7);

    private readonly ScriptedCluster _cluster;

    /// <param name="answer">Gets a request and its attempt number, and returns the answer, or null for none.</param>
    /// <param name="cluster">The cluster and the history that it claims to belong to. Read again for each message.</param>
    public ScriptedServer(Func<object, int, Answer?> answer, ScriptedCluster cluster)
    {
        _cluster = cluster;
        var tries = 0;
        Receive<GetStatus>(status => Sender.Tell(new StatusAnswer(status.Id, Status)), _ => cluster.AnswersProbes);
        Receive<ClientMessage>(requests =>
        {
            if (requests.History != 0 && requests.History != cluster.History)
            {
                requests.Requests.ToList().ForEach(request => Say(Refuse(RejectionReason.OtherHistory), request.Id));
                return;
            }

            cluster.AskedFor.Add(requests.ClusterId);
            foreach (var request in requests.Requests)
            {
                Say(answer(request, request is ProposeRequest { Entry: OpenSession } ? 0 : ++tries), request.Id);
            }
        });
    }

    private RaftStatus Status => new()
    {
        ClusterId = _cluster.Id,
        History = _cluster.History,
        IsRestored = _cluster.RestoredFrom is not null,
        FirstHistory = _cluster.RestoredFrom ?? _cluster.History,
        Server = Id,
        Role = RaftRole.Leader,
        Term = _cluster.Term,
        LastLogIndex = new LogIndex(9),
        CommitIndex = new LogIndex(9),
        LastApplied = new LogIndex(9),
        PendingWrites = 0,
        Leader = Id,
        Members = [new RaftMember(Id, Self.Path.ToString())],
        UnresponsiveMembers = [new ServerId("silent")],
        DroppedMessages = 0,
    };

    public static Props PropsOf(Func<object, int, Answer?> answer, ScriptedCluster? cluster = null) =>
        Props.Create(() => new ScriptedServer(answer, cluster ?? new ScriptedCluster()));

    public static Answer Refuse(RejectionReason reason, string? detail = null) =>
        new FailureAnswer(0, new Rejection(SomeTerm, Id, reason) { Detail = detail }, Address, [new ServerId("silent")]);

    public static Answer Doubt() =>
        new FailureAnswer(0, new UnknownOutcome(SomeTerm, Id, IndeterminateReason.LeadershipLost), Address, []);

    public static Answer Accept(long index) => new ResultAnswer(0, new LogIndex(index), null);

    public static Answer Open(long session) => new ResultAnswer(0, new LogIndex(session), null, new SessionId(session));

    private void Say(Answer? answer, long id)
    {
        if (answer is not null)
        {
            Sender.Tell(new Answers(Id, _cluster.Term, [answer with { Id = id }]) { ClusterId = _cluster.Id, History = _cluster.History });
        }
    }
}

/// <summary>The cluster that a <see cref="ScriptedServer"/> claims to belong to.</summary>
internal sealed class ScriptedCluster
{
    public string Id { get; init; } = "scripted";

    public Term Term { get; set; } = ScriptedServer.SomeTerm;

    public long History { get; set; }

    public bool AnswersProbes { get; set; } = true;

    /// <summary>The history in which the cluster was formed, if it has been restored since.</summary>
    public long? RestoredFrom { get; set; }

    /// <summary>The clusters that requests were meant for, in order.</summary>
    public List<string> AskedFor { get; } = [];
}
