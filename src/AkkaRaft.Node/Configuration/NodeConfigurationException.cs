namespace AkkaRaft.Node.Configuration;

internal sealed class NodeConfigurationException(string message, Exception? cause = null) : Exception(message, cause);
