using Akka.Actor;

namespace AkkaRaft.Requests;

internal sealed class ReplyBatcher(RaftSettings settings, IActorRef sender)
{
    // Keep batches small, because a client's frame size may be smaller than this server's.
    private readonly int _gatheredBytes = Math.Min(settings.MaxAnswerBytes, settings.Protocol.MaxBatchBytes);

    private readonly Dictionary<IActorRef, (List<Answer> Answers, int SizeBytes)> _byClient = [];

    public Term Term { get; set; }

    public long History { get; set; }

    public void Add(IActorRef client, long id, Answer answer, int maxBytes = 0)
    {
        // An oversized frame would close the connection on every retry. If the client gave no limit, assume Akka's default.
        maxBytes = maxBytes == 0 ? SettingsChecks.DefaultFrameBytes - SettingsChecks.EnvelopeBytes : maxBytes;
        if (answer is ResultAnswer result && answer.SizeBytes > Math.Min(maxBytes, settings.MaxAnswerBytes))
        {
            answer = new NoResultAnswer(id, result.Index, TooLarge(answer, maxBytes));
        }

        var (answers, sizeBytes) = _byClient.TryGetValue(client, out var box) ? box : ([], 0);
        if (answers.Count > 0 && sizeBytes + answer.SizeBytes > _gatheredBytes)
        {
            client.Tell(Message(answers), sender);
            (answers, sizeBytes) = ([], 0);
        }

        answers.Add(answer with { Id = id });
        _byClient[client] = (answers, sizeBytes + answer.SizeBytes);
    }

    public void Flush()
    {
        foreach (var (client, (answers, _)) in _byClient)
        {
            client.Tell(Message(answers), sender);
        }

        _byClient.Clear();
    }

    private string TooLarge(Answer answer, int clientBytes) => clientBytes < settings.MaxAnswerBytes
        ? $"the result has {answer.SizeBytes} bytes, but only {clientBytes} fit into the client's frame:"
            + $" raise its {SettingsChecks.FrameKey}"
        : $"the result has {answer.SizeBytes} bytes, but only {settings.MaxAnswerBytes} fit into a frame";

    private Answers Message(List<Answer> answers) => new(settings.ServerId, Term, answers)
    {
        ClusterId = settings.ClusterId, History = History,
    };
}
