using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Etcd.Transport;
using AkkaRaft.Messages;
using AkkaRaft.Node.Connection;
using AkkaRaft.Server;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;

namespace AkkaRaft.EndToEnd.Access;

/// <summary>Tries each row of the <see cref="AccessTable"/> with each kind of caller.</summary>
public sealed class AccessTableTests
{
    [Fact]
    [Trait("Lane", "ci")]
    public void Each_kind_of_request_has_a_row()
    {
        // A server creates these itself, and refuses them from a client. The table tries commands among its actions.
        Type[] ofServers =
        [
            typeof(NoOp), typeof(ConfigurationChange), typeof(TimeEntry), typeof(FireTimer), typeof(SkippedPayload),
            typeof(CommandsLost), typeof(DigestEntry), typeof(ExpireEvents), typeof(Command), typeof(SessionCommand),
        ];
        var requests = AccessTable.Requests.Select(row => row.Request).ToList();
        var entries = requests.OfType<ProposeRequest>().Select(request => request.Entry.GetType());

        Assert.Empty(KindsOf<ClientRequest>().Except(ofServers).Except(requests.Select(request => request.GetType())));
        Assert.Empty(KindsOf<EntryPayload>().Except(ofServers).Except(entries));
        Assert.Equal(EtcdMethods.All.Select(method => method.Name).Order(), AccessTable.Calls.Select(row => row.Method).Order());

        static IEnumerable<Type> KindsOf<T>() =>
            typeof(T).Assembly.GetTypes().Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(T)));
    }

    [Theory]
    [Trait("Lane", "nightly-network")]
    [InlineData(NodeKind.Program)]
    [InlineData(NodeKind.Host)]
    [InlineData(NodeKind.Region)]
    public async Task Each_listener_lets_in_exactly_the_callers_of_the_table(NodeKind kind)
    {
        await using var nodes = new ClosedNodes(kind);
        await nodes.StartAsync();
        List<string> wrong = [];
        List<string> secrets = [ClosedNodes.Password];

        foreach (var caller in (Caller[])[Caller.Anonymous, Caller.Certified, Caller.User, Caller.Root])
        {
            using var web = new WebCaller(nodes, caller);
            await web.LoginAsync();
            secrets.AddRange(web.Token.Length > 0 ? [web.Token] : []);
            var attempts = TryAkkaAsync(nodes, caller, Role.Client, web.Token)
                .Concat(TryAkkaAsync(nodes, caller, Role.Member, web.Token))
                .Concat(TryWebAsync(nodes, web));
            wrong.AddRange(await SurprisesIn(attempts, kind, caller).ToListAsync());
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        Assert.DoesNotContain(nodes.Log, line => secrets.Any(line.Contains));
        AssertAnnounced(nodes);
        await AssertRecordedAsync(nodes);
    }

    [Theory]
    [Trait("Lane", "nightly-network")]
    [InlineData(NodeKind.Program)]
    [InlineData(NodeKind.Host)]
    [InlineData(NodeKind.Region)]
    public async Task A_caller_behind_a_forwarded_port_to_a_follower_has_the_same_permissions(NodeKind kind)
    {
        await using var nodes = new ClosedNodes(kind) { Count = 3 };
        await nodes.StartAsync();
        using var port = new ForwardedPort(nodes.AkkaPorts[0]);
        using var root = new WebCaller(nodes, Caller.Root);
        await root.LoginAsync();
        await using var direct = new AkkaCaller(nodes);
        await direct.ConnectAsync(root.Token);
        if (await direct.Client.StatusAsync(direct.Contact) is { Role: RaftRole.Leader })
        {
            await direct.Client.TransferLeadershipAsync();
        }

        foreach (var caller in (Caller[])[Caller.Certified, Caller.User, Caller.Root])
        {
            using var web = new WebCaller(nodes, caller);
            await web.LoginAsync();
            var attempts = TryAkkaAsync(nodes, caller, Role.Client, web.Token, port.Port)
                .Concat(TryAkkaAsync(nodes, caller, Role.Member, web.Token, port.Port));
            var wrong = await SurprisesIn(attempts, kind, caller).ToListAsync();
            Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        }
    }

    [Theory]
    [Trait("Lane", "nightly-network")]
    [InlineData(NodeKind.Program)]
    [InlineData(NodeKind.Host)]
    [InlineData(NodeKind.Region)]
    public async Task A_thousand_idle_connections_on_each_port_keep_out_nobody_from_another_address(NodeKind kind)
    {
        await using var nodes = new ClosedNodes(kind);
        await nodes.StartAsync();
        using var web = new WebCaller(nodes, Caller.User);
        await web.LoginAsync();
        await using var early = new AkkaCaller(nodes);
        await early.ConnectAsync(web.Token);
        List<Socket> idle = [];
        try
        {
            foreach (var port in nodes.Ports.Where(each => each.Key != ListenerKind.Own).Select(each => each.Value))
            {
                for (var i = 0; i < 1000; i++)
                {
                    idle.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                    idle[^1].Bind(new IPEndPoint(IPAddress.Parse("127.0.0.2"), 0));
                    await idle[^1].ConnectAsync(IPAddress.Loopback, port);
                    Assert.True(i % 100 != 0 || await early.TryAsync(AkkaCaller.Write));
                }
            }

            await using var late = new AkkaCaller(nodes);
            await late.ConnectAsync(web.Token);
            Assert.True(await late.TryAsync(AkkaCaller.Write));
            using var lateWeb = new WebCaller(nodes, Caller.User);
            await lateWeb.LoginAsync();
            Assert.True(kind != NodeKind.Program || await lateWeb.TryPageAsync(ListenerKind.Http, "/livez"));

            // A socket is readable without data once the node has closed it.
            await Eventually.IsTrueAsync("the node to close them all", () => idle.All(socket => socket.Poll(0, SelectMode.SelectRead)));
            foreach (var listener in nodes.Ports.Keys.Where(each => each != ListenerKind.Own))
            {
                var refusal = $"{listener} port refused a connection from a caller at 127.0.0.2:";
                Assert.InRange(nodes.Log.Count(line => line.Contains(refusal, StringComparison.OrdinalIgnoreCase)), 1, 10);
            }
        }
        finally
        {
            idle.ForEach(socket => socket.Dispose());
        }
    }

    private static IAsyncEnumerable<string> SurprisesIn(IAsyncEnumerable<Attempt> attempts, NodeKind kind, Caller caller) =>
        from attempt in attempts
        let needed = (kind, attempt.Weakest) is (NodeKind.Region, Caller.User or Caller.Root) ? Caller.Certified : attempt.Weakest
        where attempt.GotIn != caller >= needed
        select $"{caller} {(attempt.GotIn ? "got" : "did not get")} in with {attempt.What}";

    private static async IAsyncEnumerable<Attempt> TryAkkaAsync(ClosedNodes nodes, Caller caller, Role role, string token, int? port = null)
    {
        if (caller == Caller.Anonymous)
        {
            // No request gets past the handshake, so the most harmless one stands for all.
            var contact = $"{nodes.Address.Replace("akka.ssl.tcp", "akka.tcp")}/user/raft";
            await using var plain = ClusterConnection.Start([contact], TimeSpan.FromSeconds(2));
            var failure = await Record.ExceptionAsync(() => plain.Client.StatusAsync(contact));
            yield return new Attempt("the Akka port", Caller.Certified, failure is null);
            yield break;
        }

        await using var akka = new AkkaCaller(nodes, role == Role.Client ? TestTls.App : "client", port);
        await akka.ConnectAsync(token);
        foreach (var (action, weakest, needed) in AccessTable.Actions)
        {
            yield return new Attempt($"{action} as a {role}", role < needed ? Caller.Nobody : weakest, await akka.TryAsync(action));
        }

        foreach (var (request, weakest, needed) in AccessTable.Requests)
        {
            yield return new Attempt($"{request} as a {role}", role < needed ? Caller.Nobody : weakest, await akka.TryAsync(request));
        }
    }

    private static async IAsyncEnumerable<Attempt> TryWebAsync(ClosedNodes nodes, WebCaller web)
    {
        foreach (var (listener, path, weakest) in AccessTable.Pages.Where(row => nodes.Ports.ContainsKey(row.Listener)))
        {
            yield return new Attempt($"{path} on {listener}", weakest, await web.TryPageAsync(listener, path));
        }

        foreach (var (method, weakest, body) in nodes.Ports.ContainsKey(ListenerKind.Etcd) ? AccessTable.Calls : [])
        {
            yield return new Attempt(method, weakest, await web.TryCallAsync(method, body));
        }
    }

    /// <summary>A port that the node has, or announces, but that the table does not know, fails here.</summary>
    private static void AssertAnnounced(ClosedNodes nodes)
    {
        var entry = Assert.Single(nodes.Log, line => line.Contains("Who can get in"));
        var announced = Regex.Matches(entry, @" at 127\.0\.0\.1:(\d+): ").Select(match => int.Parse(match.Groups[1].Value));
        var known = nodes.Ports.Where(each => each.Key != ListenerKind.Own).Select(each => each.Value).Order().ToList();
        Assert.Equal(known, announced.Order());
        Assert.Contains("as members or as clients", entry);
        Assert.DoesNotContain(nodes.Log, line => line.Contains("Call WithRaftGuards"));
        if (nodes.Kind == NodeKind.Program)
        {
            Assert.Equal(known, ListeningPortsOf(nodes.ProcessId).Order());
        }
    }

    private static async Task AssertRecordedAsync(ClosedNodes nodes)
    {
        string[] expected = nodes.Kind == NodeKind.Region
            ? [@"akka port admitted a backup for .* from a caller at 127\.0\.0\.1:\d+ with the certificate CN=client"]
            :
            [
                @"akka port refused a session from a caller at 127\.0\.0\.1:\d+ with the certificate CN=client: user name is empty",
                "akka port refused a backup from the user 'user' at .*: permission denied",
                "akka port admitted a backup for .* from the user 'root'",
                "etcd port refused KV/Put from a caller at 127.0.0.1 with the certificate CN=client: user name is empty",
                "etcd port admitted Maintenance/Snapshot from the user 'root' at 127.0.0.1 with the certificate CN=client",
            ];
        const string ofClient = @"akka port refused a backup from a caller at 127\.0\.0\.1:\d+ with the certificate CN=app: a client's";
        foreach (var pattern in expected.Append(ofClient))
        {
            await Eventually.IsTrueAsync($"a line like '{pattern}'", () => nodes.Log.Any(line => Regex.IsMatch(line, pattern)));
        }
    }

    private static IEnumerable<int> ListeningPortsOf(int process)
    {
        const string listening = "0A";
        var sockets = Directory.GetFileSystemEntries($"/proc/{process}/fd").Select(path => new FileInfo(path).LinkTarget).ToHashSet();
        return
            from table in (string[])["tcp", "tcp6"]
            where File.Exists($"/proc/net/{table}")
            from line in File.ReadLines($"/proc/net/{table}").Skip(1)
            let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            where fields[3] == listening && sockets.Contains($"socket:[{fields[9]}]")
            select Convert.ToInt32(fields[1].Split(':')[1], 16);
    }

    private sealed record Attempt(string What, Caller Weakest, bool GotIn);
}
