namespace AkkaRaft.Node.Errors;

/// <summary>A node's configuration is invalid. The message starts with the place of the mistake.</summary>
internal sealed class NodeConfigurationException(string message, Exception? cause = null) : Exception(message, cause);
