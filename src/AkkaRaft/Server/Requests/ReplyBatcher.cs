using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Settings;

namespace AkkaRaft.Server;

/// <summary>Sends each client its answers in as few messages as its frame size allows. Nothing leaves before a flush.</summary>
internal sealed class ReplyBatcher(RaftSettings settings, IActorRef sender)
{
    private readonly Dictionary<IActorRef, Batch> _byClient = [];
    private readonly List<KeyValuePair<IActorRef, Batch>> _full = [];

    public Term Term { get; set; }

    public long History { get; set; }

    public void Add(PendingRequest request, Answer answer)
    {
        // An oversized frame would close the connection on every retry.
        var message = request.Message;
        var frame = message.MaxAnswerBytes > 0 ? message.MaxAnswerBytes : SettingsChecks.DefaultFrameBytes - SettingsChecks.EnvelopeBytes;
        var maxBytes = Math.Min(frame, settings.MaxAnswerBytes);
        if (answer is ResultAnswer result && answer.SizeBytes > maxBytes)
        {
            answer = FrameLimit.Exceeded(result, maxBytes, isClients: frame < settings.MaxAnswerBytes);
        }
        else if (answer is NoResultAnswer failed && answer.SizeBytes > maxBytes)
        {
            answer = failed with { Why = FailureText.Shortened(failed.Why) };
        }

        _byClient.TryGetValue(request.Client, out var batch);
        if (batch is not null && batch.SizeBytes + answer.SizeBytes > Math.Min(maxBytes, settings.Protocol.MaxBatchBytes))
        {
            _full.Add(KeyValuePair.Create(request.Client, batch));
            batch = null;
        }

        batch ??= new Batch();
        batch.Answers.Add(answer with { Id = message.Id, QueueDelay = request.QueueDelay });
        batch.SizeBytes += answer.SizeBytes;
        _byClient[request.Client] = batch;
    }

    /// <summary>Answers <see cref="ClientMessage.Overdue"/>. If nothing is lost, the empty batch shows that this server is alive.</summary>
    public void AddLost(IActorRef client, IEnumerable<long> ids)
    {
        _byClient.TryAdd(client, new Batch());
        foreach (var id in ids)
        {
            Add(new PendingRequest(new QueryRequest(Query: null) { Id = id }, client), new LostAnswer(id));
        }
    }

    public void Flush()
    {
        foreach (var (client, batch) in _full)
        {
            Send(client, batch);
        }

        foreach (var (client, batch) in _byClient)
        {
            Send(client, batch);
        }

        _full.Clear();
        _byClient.Clear();
    }

    private void Send(IActorRef client, Batch batch)
    {
        var answers = new Answers(settings.ServerId, Term, batch.Answers, settings.ClusterId, History)
        {
            MaxRequestBytes = settings.MaxAnswerBytes,
        };
        client.Tell(answers, sender);
    }

    private sealed class Batch
    {
        public List<Answer> Answers { get; } = [];

        public int SizeBytes { get; set; }
    }
}
