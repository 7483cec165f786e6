using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using AkkaRaft.EndToEnd.Access;
using AkkaRaft.EndToEnd.Etcd;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;
using Etcdserverpb;

namespace AkkaRaft.EndToEnd.Churn;

/// <summary>Visitors of a cluster with TLS. Each uses one feature, and then either ends it properly or just disappears.</summary>
internal sealed class ChurnLoad(TestCluster cluster, TestTls tls)
{
    /// <summary>The node whose etcd port has TLS. Those before it have none.</summary>
    public const int SecureNode = 2;

    private const string Prefix = "churn/";
    private const int LeaseSeconds = 5;

    /// <summary>The beginning of a TLS record whose rest never comes.</summary>
    private static readonly byte[] HalfAHello = [0x16, 0x03, 0x01, 0x02, 0x00, 0x01];

    private readonly PlainClients _plain = new(new Raft.Query(new GetKey("key")), tls);
    private int _visits;

    public int Visits => _visits;

    public async Task RunAsync(TimeSpan duration)
    {
        using var end = new CancellationTokenSource(duration);
        await Task.WhenAll(
            RepeatAsync(0.1, number => _plain.PassOnWireAsync(ServerOf(number / 3), number)),
            RepeatAsync(10, number => _plain.PassAsSystemAsync(ServerOf(number))),
            RepeatAsync(5, UseClientAsync),
            RepeatAsync(15, KillClientAsync),
            RepeatAsync(0.25, UseGrpcAsync),
            RepeatAsync(0.5, UseJsonAsync),
            RepeatAsync(0.5, BreakHandshakesAsync),
            RepeatAsync(1, _ => StallHandshakesAsync()));

        async Task RepeatAsync(double seconds, Func<int, Task> visit)
        {
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(seconds));
            for (var number = 0; !end.IsCancellationRequested; number++)
            {
                await visit(number).WaitAsync(Eventually.Timeout);
                Interlocked.Increment(ref _visits);
                await timer.WaitForNextTickAsync();
            }
        }
    }

    private static async Task<Socket> ConnectAsync(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        await socket.SendAsync(HalfAHello);
        return socket;
    }

    private static async Task<HttpResponseMessage> PostAsync(HttpClient http, string path, string json)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = new StringContent(json) };
        return (await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead)).EnsureSuccessStatusCode();
    }

    private ActorPath ServerOf(int number) => ActorPath.Parse(cluster.Contacts[number % cluster.Contacts.Count]);

    /// <summary>A system with a <see cref="KeyValueClient"/>. Every third one uses a forwarded port, and so a relay.</summary>
    private async Task UseClientAsync(int number)
    {
        var node = ServerOf(number / 3).Address;
        using var forwarded = new ForwardedPort(node.Port!.Value);
        IReadOnlyList<string> contacts = number % 3 == 0 ? [$"{node.WithPort(forwarded.Port)}/user/raft"] : cluster.Contacts;
        var identity = tls.Identity(number % 4 < 2 ? "client" : TestTls.App);
        await using var connection = ClusterConnection.Start(contacts, Eventually.Timeout, identity);
        var store = connection.KeyValue;
        var timeToLive = TimeSpan.FromSeconds(LeaseSeconds);
        var lease = (await store.GrantLeaseAsync(timeToLive)).Id;
        var written = await store.SetAsync($"{Prefix}client-{number}", "value", lease);
        await store.WatchAsync(Prefix, written.Revision).FirstAsync();
        await (await store.LockAsync($"lock-{number}", timeToLive)).DisposeAsync();

        // These two get nothing, so the servers still hold them when they are canceled, or when their system ends.
        using var cancellation = new CancellationTokenSource();
        var waiting = store.WatchAsync($"silent-{number}", cancellationToken: cancellation.Token).FirstAsync().AsTask();
        var subscribed = store.RaftClient.SubscribeAsync<string>(cancellationToken: cancellation.Token).FirstAsync().AsTask();
        await store.GetAsync("key");
        if (number % 2 == 0)
        {
            await cancellation.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => subscribed);
            await store.RevokeLeaseAsync(lease);
        }
    }

    /// <summary>A process that is killed while it watches.</summary>
    private async Task KillClientAsync(int number)
    {
        var key = $"killed-{number % 2}";
        string[] command = ["dotnet", CommandLineRun.Program, "watch", key, .. tls.Options(), "--contact", .. cluster.Contacts];
        using var watcher = new RunningProgram(cluster.Folder, command);
        await watcher.UntilAsync("an event", async () =>
        {
            await cluster.SetAsync(key, "an event");
            await Task.Delay(TimeSpan.FromMilliseconds(250));
            return watcher.Output.Contains("an event");
        });
    }

    private async Task UseGrpcAsync(int number)
    {
        using var etcd = new Stubs(cluster.EtcdUrls[number / 2 % SecureNode]);
        var key = Stubs.Bytes($"{Prefix}grpc-{number}");
        using var watch = etcd.Watch();
        await watch.CreateAsync($"silent-{number}");
        var created = await watch.CreateAsync(Prefix);
        var lease = (await etcd.Leases.LeaseGrantAsync(new() { TTL = 6 * LeaseSeconds })).ID;
        var written = await etcd.Kv.PutAsync(new() { Key = key, Lease = lease });
        await watch.EventsUpToAsync(written.Header.Revision);
        using var keepAlive = etcd.Leases.LeaseKeepAlive();
        await keepAlive.RequestStream.WriteAsync(new() { ID = lease });
        Assert.True(await keepAlive.ResponseStream.MoveNext(CancellationToken.None));

        // The second caller waits for the lock until its connection ends.
        var name = Stubs.Bytes($"lock-grpc-{number}");
        var held = await etcd.Locks.LockAsync(new() { Name = name, Lease = lease });
        var other = (await etcd.Leases.LeaseGrantAsync(new() { TTL = LeaseSeconds })).ID;
        using var waiter = etcd.Locks.LockAsync(new() { Name = name, Lease = other });
        await etcd.ListAsync("silent");
        if (number % 2 == 0)
        {
            await watch.SendAsync(new WatchRequest { CancelRequest = new() { WatchId = created.WatchId } });
            await watch.UntilAsync(response => response.Canceled);
            await keepAlive.RequestStream.CompleteAsync();
            await etcd.Locks.UnlockAsync(new() { Key = held.Key });
            await etcd.Leases.LeaseRevokeAsync(new() { ID = lease });
        }
    }

    /// <summary>Leaves a lease to expire, and closes the connection of a watch.</summary>
    private async Task UseJsonAsync(int number)
    {
        var node = number % cluster.Nodes.Count;
        var url = node == SecureNode ? cluster.EtcdUrls[node].Replace("http:", "https:") : cluster.EtcdUrls[node];
        using var handler = new SocketsHttpHandler
        {
            SslOptions = { CertificateChainPolicy = WebCaller.Trusting(tls) },
            MaxResponseDrainSize = 0,
        };
        using var http = new HttpClient(handler) { BaseAddress = new Uri(url) };
        var key = Convert.ToBase64String(Encoding.UTF8.GetBytes($"silent-{number}"));
        using var granted = await PostAsync(http, "/v3/lease/grant", $$"""{ "TTL": {{LeaseSeconds}} }""");
        using var watch = await PostAsync(http, "/v3/watch", $$"""{ "create_request": { "key": "{{key}}" } }""");
        using var events = new StreamReader(await watch.Content.ReadAsStreamAsync());
        Assert.Contains("created", await events.ReadLineAsync());
    }

    private async Task BreakHandshakesAsync(int number)
    {
        using var toAkka = await ConnectAsync(ServerOf(number).Address.Port!.Value);
        using var toEtcd = await ConnectAsync(new Uri(cluster.EtcdUrls[SecureNode]).Port);
    }

    /// <summary>Waits until the nodes give up these handshakes.</summary>
    private Task StallHandshakesAsync()
    {
        int[] ports = [.. cluster.ListeningPorts, new Uri(cluster.EtcdUrls[SecureNode]).Port];
        return Task.WhenAll(ports.SelectMany(port => Enumerable.Repeat(port, 4)).Select(async port =>
        {
            using var socket = await ConnectAsync(port);

            // The node may close the connection with an alert, a FIN or a reset.
            await ((Task)socket.ReceiveAsync(new byte[1])).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }));
    }
}
