using Akka.Actor;

namespace AkkaRaft.Client;

/// <summary>Completes or retries requests when servers answer them.</summary>
internal sealed class AnswerHandler(
    RaftClientSettings settings,
    Contacts contacts,
    ClientPort port,
    RequestQueue requests,
    RequestOutcomes outcomes,
    ClientSession session,
    LeaderProbe leader)
{
    public void OnAnswers(Answers answers, IActorRef sender)
    {
        if (!contacts.IsOfCluster(answers.ClusterId, sender))
        {
            AskElsewhere(answers);
            return;
        }

        var now = port.Now;
        leader.NoteAnswer(now);
        contacts.RecordContact(sender.Path.Address, now);
        contacts.NoteHistory(answers.History);
        if (requests.Waiting.Count > 0)
        {
            port.FlushLater();
        }

        foreach (var answer in answers.Items)
        {
            if (requests.FindSent(answer.Id) is { } request)
            {
                OnAnswer(answers, answer, request, now);
            }
        }
    }

    public void FailIfAllAreForeign()
    {
        if (!contacts.AreAllForeign)
        {
            return;
        }

        while (requests.TryDequeue(out var request))
        {
            if (!request.IsDone)
            {
                var rejected = new Rejected(Term.Zero, null, RejectionReason.WrongCluster);
                request.Rejections.Last = (rejected, "all contact points belong to another cluster");
                outcomes.Fail(request, request.Rejections.Last.Value.Words, isUnderWay: false);
            }
        }
    }

    private void OnAnswer(Answers answers, Answer answer, Request request, TimeSpan now)
    {
        if (answer is WaitingAnswer waiting)
        {
            request.Tries.WaitsAtServer = true;
            request.Deadline = TimeSpan.FromTicks(Math.Max(request.Deadline.Ticks, (now + waiting.AtMost + settings.Timeout).Ticks));
            return;
        }

        requests.RemoveSent(answer.Id);
        var facts = new RequestFacts(answers.Server, answers.Term, answers.Server, [], now - request.AskedAt);
        switch (answer)
        {
            case ResultAnswer result when request.Kind == RequestKind.Opening:
                session.OnOpened(request, result, new Outcome(result.Index, null, facts));
                break;
            case ResultAnswer result:
                outcomes.Succeed(request, new Outcome(result.Index, result.Result, facts));
                break;
            case NoResultAnswer noResult:
                outcomes.FailWithoutResult(request, noResult);
                break;
            case FailureAnswer failure:
                OnFailure(answers, request, failure);
                break;
        }
    }

    /// <summary>Retries after an answer from another cluster. This is safe: only reads are sent before the cluster id is known.</summary>
    private void AskElsewhere(Answers answers)
    {
        var rejected = new Rejected(Term.Zero, null, RejectionReason.WrongCluster);
        foreach (var answer in answers.Items)
        {
            if (requests.RemoveSent(answer.Id) is { } request)
            {
                request.Rejections.Last = (rejected, RejectionText.Of(rejected, answers.Server));
                Retry(request);
            }
        }

        FailIfAllAreForeign();
    }

    private void OnFailure(Answers answers, Request request, FailureAnswer answer)
    {
        var (server, ledBefore) = (answers.Server, contacts.LeaderPath);
        contacts.OnFailure(answers, answer);
        switch (answer.Failure)
        {
            case Indeterminate { Reason: IndeterminateReason.StateMachineFailed } halted when request.Kind != RequestKind.Opening:
                outcomes.Fail(request, $"{halted.Detail}", halted.Reason);
                break;
            case Indeterminate indeterminate when !request.IsRepeatable:
                outcomes.Fail(request, $"{server} lost its leadership before the entry was committed", indeterminate.Reason);
                break;
            case Indeterminate:
                request.Tries.MayBeInLog = true;
                Retry(request);
                break;
            case Rejected rejected:
                OnRejected(server, request, rejected, isLeaderAsBefore: contacts.LeaderPath == ledBefore);
                break;
        }
    }

    private void OnRejected(ServerId server, Request request, Rejected rejected, bool isLeaderAsBefore)
    {
        var words = RejectionText.Of(rejected, server);
        request.Rejections.Last = (rejected, words);
        if (request.Kind == RequestKind.Opening)
        {
            session.OpeningRefusal = request.Rejections.Last;
            foreach (var command in requests.Waiting.Where(each => IsFinal(rejected.Reason) && each.Kind == RequestKind.Proposal))
            {
                command.Rejections.Last = request.Rejections.Last;
                outcomes.Fail(command, words, isUnderWay: false);
            }
        }

        if (rejected.Reason == RejectionReason.SessionExpired)
        {
            session.OnExpired(request, words);
        }
        else if (IsFinal(rejected.Reason) || !HasTimeForAnother(request))
        {
            outcomes.Fail(request, words, isUnderWay: false);
        }
        else
        {
            if (TellsOfAnotherLeader(rejected.Reason) && request.Tries.SentTo is null && isLeaderAsBefore)
            {
                contacts.LeaderLost();
            }

            Retry(request);
        }
    }

    /// <summary>A retry that runs into the deadline would turn a rejected change into an indeterminate one.</summary>
    private bool HasTimeForAnother(Request request) =>
        request.Kind != RequestKind.Change || request.Deadline - port.Now > settings.Timeout / 8;

    private static bool IsFinal(RejectionReason reason) => reason
        is RejectionReason.TooLarge or RejectionReason.Unreadable or RejectionReason.InvalidChange or RejectionReason.InvalidCommand
            or RejectionReason.StateMachineFailed or RejectionReason.TransferFailed;

    private static bool TellsOfAnotherLeader(RejectionReason reason) => reason
        is RejectionReason.NoLeaderKnown or RejectionReason.NotLeader or RejectionReason.NotAMember or RejectionReason.ShuttingDown;

    private void Retry(Request request)
    {
        var factor = 1L << Math.Min(request.Rejections.Count++, 20);
        var backoff = TimeSpan.FromTicks(Math.Min(settings.RetryBackoffMin.Ticks * factor, settings.RetryBackoffMax.Ticks));
        request.Rejections.NotBefore = port.Now + backoff;
        requests.Enqueue(request);
        port.StartTimer(request, Flush.Instance, backoff);
    }
}
