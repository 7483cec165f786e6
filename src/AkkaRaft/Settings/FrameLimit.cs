using AkkaRaft.Messages;

namespace AkkaRaft.Settings;

/// <summary>Tells a client which setting keeps a result from reaching it.</summary>
internal static class FrameLimit
{
    public static NoResultAnswer Exceeded(ResultAnswer result, int maxBytes, bool isClients)
    {
        var remedy = isClients
            ? $"the client's frame: raise its {SettingsChecks.FrameKey}"
            : $"a frame: raise {SettingsChecks.FrameKey} on all servers and clients";
        return new NoResultAnswer(0, result.Index, $"the result has {result.SizeBytes} bytes, but only {maxBytes} fit into {remedy}");
    }
}
