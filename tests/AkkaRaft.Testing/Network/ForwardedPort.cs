namespace AkkaRaft.Testing.Network;

/// <summary>A port on loopback that leads to another one, as with <c>kubectl port-forward</c> or a load balancer.</summary>
public sealed class ForwardedPort : IDisposable
{
    private const string Target = "target";

    private readonly TestNetwork _network = new((_, _) => Task.FromResult<Caller?>(new Caller(TestNetwork.Client, [])));

    public ForwardedPort(int targetPort) => _network.Add(Target, Port, targetPort);

    public int Port { get; } = Ports.Free(1)[0];

    /// <summary>Resets the open connections, and sends the next ones to another port.</summary>
    public void MoveTo(int targetPort)
    {
        _network.Remove(Target);
        _network.Add(Target, Port, targetPort);
    }

    /// <summary>Sends the next connections to another port, and keeps the open ones, as a balancer does after a failed check.</summary>
    public void Redirect(int targetPort) => _network.Redirect(Target, targetPort);

    public void Dispose() => _network.Dispose();
}
