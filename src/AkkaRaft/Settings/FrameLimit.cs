using AkkaRaft.Messages;

namespace AkkaRaft.Settings;

/// <summary>Tells a client which setting keeps a result from reaching it.</summary>
internal static class FrameLimit
{
    private const string OfServer = $"a frame. Return it in pages, or raise {SettingsChecks.FrameKey} on all servers and clients";

    /// <summary>Describes a result whose serialization was stopped, so that its size is unknown.</summary>
    public static string Exceeded(int maxBytes) => $"the result has more than the {maxBytes} bytes that fit into {OfServer}";

    public static NoResultAnswer Exceeded(ResultAnswer result, int maxBytes, bool isClients)
    {
        var remedy = isClients
            ? $"the client's frame. Return it in pages, or raise the client's {SettingsChecks.FrameKey}"
            : OfServer;
        return new NoResultAnswer(0, result.Index, $"the result has {result.SizeBytes} bytes, but only {maxBytes} fit into {remedy}");
    }
}
