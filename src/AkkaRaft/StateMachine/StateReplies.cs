using System.Runtime.Serialization;
using Akka.Actor;

namespace AkkaRaft.StateMachine;

internal sealed class StateReplies(ReplyBatcher batcher, IActorRef server)
{
    public Term Term { get; set; }

    public long History
    {
        set => batcher.History = value;
    }

    public static FailureAnswer Refusal(Term term, RejectionReason reason) => new(0, new Rejected(term, null, reason), null, []);

    public void Add(IActorRef client, long id, Answer answer, int maxAnswerBytes) =>
        batcher.Add(client, answer with { Id = id }, Term, server, maxAnswerBytes);

    public void Flush() => batcher.Flush(Term, server);
}

internal sealed class ResultEncoder(RaftSettings settings, PayloadCodec codec)
{
    public Answer Encode(LogIndex index, object? result, object? request)
    {
        if (result is null)
        {
            return new ResultAnswer(0, index, null);
        }

        try
        {
            var answer = new ResultAnswer(0, index, codec.EncodeResult(result, request));
            return answer.SizeBytes <= settings.MaxAnswerBytes
                ? answer
                : new NoResultAnswer(
                    0, index, $"the result has {answer.SizeBytes} bytes, but only {settings.MaxAnswerBytes} fit into a frame");
        }
        catch (SerializationException cause)
        {
            return new NoResultAnswer(0, index, cause.Message);
        }
    }
}
