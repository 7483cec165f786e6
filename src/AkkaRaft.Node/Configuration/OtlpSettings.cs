using Akka.Configuration;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Configuration;

/// <summary>The collector that receives metrics and traces. <c>In</c> returns null if there is none.</summary>
internal sealed record OtlpSettings(Uri Endpoint)
{
    public const string Key = "otlp";

    private const string EndpointKey = "akkaraft.otlp.endpoint";

    public static OtlpSettings? In(Config config)
    {
        NodeSection.Check(config, "akkaraft.otlp", "endpoint");
        if (!config.HasPath(EndpointKey) || config.GetString(EndpointKey) is not { Length: > 0 } text)
        {
            return null;
        }

        return Uri.TryCreate(text, UriKind.Absolute, out var endpoint) && endpoint.Scheme is "http" or "https"
            ? new OtlpSettings(endpoint)
            : throw new RaftConfigurationException(
                EndpointKey, $"'{text}'", "the address of a collector is expected, such as \"http://127.0.0.1:4317\", or \"\" for none");
    }
}
