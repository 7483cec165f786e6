using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote.Transport;
using AkkaRaft.Testing;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

public sealed class DialerTests : IDisposable
{
    private static readonly Address Node = Address.Parse("tcp://app@node.example.com:1");
    private static readonly IPAddress Dead = IPAddress.Parse("192.0.2.1");
    private static readonly IPAddress Closed = IPAddress.Parse("192.0.2.2");
    private static readonly IPAddress Alive = IPAddress.Parse("2001:db8::1");

    private readonly ActorSystem _system = ActorSystem.Create("app", "akka { loglevel = OFF, stdout-loglevel = OFF }");
    private readonly CancellationTokenSource _deadline = new(Eventually.Timeout);
    private readonly Socket _connected = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly Queue<Task<IPAddress[]>> _answers = [];
    private readonly Dialer _dialer;

    public DialerTests() => _dialer = new Dialer(new HostNames(_ => _answers.Dequeue()), DialResults.Of(_system), ConnectAsync);

    private string Cause => Assert.Single(DialResults.Of(_system).Explain([Node]));

    public void Dispose()
    {
        _connected.Dispose();
        _deadline.Dispose();
        _system.Dispose();
    }

    [Fact]
    public async Task Each_address_of_a_name_is_tried()
    {
        Answer(Dead, Closed, Alive);

        Assert.Same(_connected, await DialAsync());
    }

    [Fact]
    public async Task After_each_rotation_a_name_leads_to_its_next_address()
    {
        IPAddress[] addresses = [Dead, Closed, Alive];
        List<IPAddress> dialed = [];
        var dialer = new Dialer(new HostNames(_ => Task.FromResult(addresses)), DialResults.Of(_system), (endpoint, _) =>
        {
            dialed.Add(endpoint.Address);
            return Task.FromResult(_connected);
        });

        for (var attempt = 0; attempt < 4; attempt++)
        {
            await dialer.ConnectAsync(Node, _deadline.Token);
            DialResults.Of(_system).Rotate(Node);
        }

        Assert.Equal([Dead, Closed, Alive, Dead], dialed);
    }

    [Fact]
    public async Task A_node_that_has_moved_is_found_within_the_same_attempt()
    {
        Answer(Dead);
        Answer(Alive);

        Assert.Same(_connected, await DialAsync());
        Assert.EndsWith("the connection timed out (192.0.2.1)", Cause);
    }

    [Fact]
    public async Task The_answer_of_a_slow_name_server_serves_the_next_attempt()
    {
        var slow = new TaskCompletionSource<IPAddress[]>();
        _answers.Enqueue(slow.Task);
        _answers.Enqueue(new TaskCompletionSource<IPAddress[]>().Task);
        await Assert.ThrowsAsync<InvalidAssociationException>(() => _dialer.ConnectAsync(Node, new CancellationToken(canceled: true)));
        Assert.EndsWith("the name server does not answer", Cause);

        slow.SetResult([Alive]);

        Assert.Same(_connected, await DialAsync());
    }

    [Fact]
    public async Task An_address_outlasts_a_failing_name_server_but_not_the_removal_of_its_name()
    {
        Answer(Alive);
        _answers.Enqueue(Task.FromException<IPAddress[]>(new SocketException((int)SocketError.TryAgain)));
        _answers.Enqueue(Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound)));

        await DialAsync();
        await DialAsync();

        await Assert.ThrowsAsync<InvalidAssociationException>(DialAsync);
        Assert.Equal("cannot connect to node.example.com:1: the name is unknown", Cause);
    }

    private void Answer(params IPAddress[] addresses) => _answers.Enqueue(Task.FromResult(addresses));

    private Task<Socket> DialAsync() => _dialer.ConnectAsync(Node, _deadline.Token);

    private async Task<Socket> ConnectAsync(IPEndPoint endpoint, CancellationToken cancellation)
    {
        if (endpoint.Address.Equals(Dead))
        {
            await Task.Delay(Timeout.Infinite, cancellation);
        }

        return endpoint.Address.Equals(Alive) ? _connected : throw new SocketException((int)SocketError.ConnectionRefused);
    }
}
