using System.Runtime.Serialization;

namespace AkkaRaft.StateMachine;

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
