using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>Sends each client its answers in as few messages as its frame size allows. Nothing leaves before a flush.</summary>
/// <remarks>Only the batcher that sends results needs <c>receipts</c>.</remarks>
internal sealed class ReplyBatcher(RaftSettings settings, IActorRef sender, Courier courier, Receipts? receipts = null)
{
    /// <summary>A smaller result is not worth a search for an equal one.</summary>
    public const int MinSharedBytes = 4 << 10;

    /// <summary>A result of this size needs room in the budget of answers. A socket's buffer takes a smaller one at once.</summary>
    private const int LargeBytes = 64 << 10;

    /// <summary>Once a flush has this many bytes, results from <see cref="MediumBytes"/> on need room too.</summary>
    private const int FreeBytesPerFlush = 1 << 20;
    private const int MediumBytes = 1 << 10;

    /// <summary>The size of an answer without its result.</summary>
    private static readonly int EmptyAnswerBytes = new ResultAnswer(0, LogIndex.Zero, null).SizeBytes;

    private readonly Dictionary<IActorRef, Batch> _byClient = [];
    private readonly List<KeyValuePair<IActorRef, Batch>> _full = [];
    private long _collectedBytes;

    public Term Term { get; set; }

    public long History { get; set; }

    /// <summary>Adds an answer that cannot wait. A large result is dropped if far too many are on their way.</summary>
    public void Add(PendingRequest request, Answer answer)
    {
        if (!TryAdd(request, answer, ResultCause.Command))
        {
            const string why = "its result was dropped, because too many large results wait for their clients";

            // A query can be sent again, so its failure must not end a watch.
            var dropped = new NoResultAnswer(0, ((ResultAnswer)answer).Index, why, TimedOut: request.Message is QueryRequest);
            TryAdd(request, dropped, ResultCause.Command);
        }
    }

    /// <summary>Adds an answer. Returns false if it has a large result, and the budget of answers has no room for that.</summary>
    public bool TryAdd(PendingRequest request, Answer answer, ResultCause cause)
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
        var sizeBytes = answer.SizeBytes;
        var sharable = message.SendsReceipts && sizeBytes >= MinSharedBytes ? (answer as ResultAnswer)?.Result : null;
        if (sharable is not null && batch?.Sharable?.Contains(sharable) == true && batch.SizeBytes + EmptyAnswerBytes <= maxBytes)
        {
            batch.SharesResults = true;
            batch.Add(request, answer, EmptyAnswerBytes);
            return true;
        }

        var isLarge = answer is ResultAnswer && sizeBytes >= (_collectedBytes < FreeBytesPerFlush ? LargeBytes : MediumBytes);
        var receipt = isLarge && message.SendsReceipts && receipts is not null ? receipts.Reserve(request.Client, sizeBytes, cause) : 0;
        if (receipt is null)
        {
            return false;
        }

        if (batch is not null && batch.SizeBytes + sizeBytes > Math.Min(maxBytes, settings.Protocol.MaxBatchBytes))
        {
            _full.Add(KeyValuePair.Create(request.Client, batch));
            batch = null;
        }

        batch ??= new Batch();
        batch.Add(request, answer, sizeBytes);
        batch.Receipt = Math.Max(batch.Receipt, receipt.Value);
        if (sharable is not null)
        {
            batch.Sharable ??= new HashSet<Payload>(ReferenceEqualityComparer.Instance);
            batch.Sharable.Add(sharable);
        }

        _byClient[request.Client] = batch;
        _collectedBytes += sizeBytes;
        return true;
    }

    /// <summary>Asks a client to confirm all that it has been sent.</summary>
    public void AskForReceipt(IActorRef client)
    {
        _byClient.TryAdd(client, new Batch());
        _byClient[client].Receipt = receipts!.NextNumber();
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
        _collectedBytes = 0;
    }

    private void Send(IActorRef client, Batch batch)
    {
        var answers = new Answers(settings.ServerId, Term, batch.Answers, settings.ClusterId, History)
        {
            MaxRequestBytes = settings.MaxAnswerBytes,
            Receipt = batch.Receipt,
            SharesResults = batch.SharesResults,
        };
        courier.Tell(client, answers, batch.SizeBytes, sender);
    }

    private sealed class Batch
    {
        public List<Answer> Answers { get; } = [];

        public int SizeBytes { get; private set; }

        public long Receipt { get; set; }

        /// <summary>The results that a further answer can have without adding to the size. Null if there are none.</summary>
        public HashSet<Payload>? Sharable { get; set; }

        public bool SharesResults { get; set; }

        public void Add(PendingRequest request, Answer answer, int sizeBytes)
        {
            Answers.Add(answer with { Id = request.Message.Id, QueueDelay = request.QueueDelay });
            SizeBytes += sizeBytes;
        }
    }
}
