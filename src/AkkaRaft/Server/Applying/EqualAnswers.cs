using System.Runtime.Serialization;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Server;

/// <summary>
/// Remembers the large answers of one state, so that equal queries run once, and their result is serialized once. Queries are equal if
/// their bytes are, including their user's token. Clear it before the state can change.
/// </summary>
internal sealed class EqualAnswers(PayloadCodec codec)
{
    private const int MaxBytes = 8 << 20;

    private readonly Dictionary<Command, ResultAnswer> _answers = [];
    private long _sizeBytes;

    public ResultAnswer? Find(RepeatableQuery query) =>
        _answers.Count > 0 && KeyOf(query) is { } key ? _answers.GetValueOrDefault(key) : null;

    public void Add(RepeatableQuery query, Answer answer)
    {
        if (answer is not ResultAnswer { SizeBytes: >= ReplyBatcher.MinSharedBytes } large || KeyOf(query) is not { } key)
        {
            return;
        }

        if (_sizeBytes >= MaxBytes)
        {
            Clear();
        }

        _answers[key] = large;
        _sizeBytes += large.SizeBytes;
    }

    public void Clear()
    {
        _answers.Clear();
        _sizeBytes = 0;
    }

    private Command? KeyOf(RepeatableQuery query)
    {
        if (query.Waiting is not { IsReplaced: true })
        {
            return query.Request.Message.Payload;
        }

        try
        {
            return codec.Encode(query.Decoded);
        }
        catch (SerializationException)
        {
            // The state machine may wake a query with an object that never travels. That one is equal to no other.
            return null;
        }
    }
}
