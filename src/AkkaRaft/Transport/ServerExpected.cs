using Akka.Actor;

namespace AkkaRaft.Transport;

/// <summary>
/// Names a node that should run a server. It is published on the event stream before AkkaRaft first sends to that node. AkkaRaft reports
/// itself if that node is missing, so a logger can tone down what Akka.Remote says about it.
/// </summary>
internal sealed record ServerExpected(Address Node);
