using AkkaRaft.Messages;
using AkkaRaft.Settings;

namespace AkkaRaft.Client;

/// <summary>What a client has learned about the size of a server's frames. A larger request would close the connection.</summary>
internal sealed class KnownFrameSize(RaftClientSettings settings)
{
    private TimeSpan? _learnedAt;

    /// <summary>The largest command or query. Before any answer, it is what fits into Akka's default.</summary>
    public int MaxPayloadBytes { get; private set; } = SettingsChecks.DefaultFrameBytes - SettingsChecks.EnvelopeBytes;

    public bool IsExceededBy(Call call) => call.Payload?.Data.Length > MaxPayloadBytes;

    public bool IsOlderThan(Call call) => _learnedAt is null || _learnedAt < call.AskedAt;

    public void Learn(Answers answers, TimeSpan now)
    {
        // The client's own limit has been checked before, with a better message.
        var isSmaller = answers.MaxRequestBytes > 0 && answers.MaxRequestBytes < settings.MaxAnswerBytes;
        MaxPayloadBytes = isSmaller ? answers.MaxRequestBytes : int.MaxValue;
        _learnedAt = now;
    }
}
