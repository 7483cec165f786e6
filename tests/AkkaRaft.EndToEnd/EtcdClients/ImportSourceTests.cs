using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;
using static AkkaRaft.EndToEnd.EtcdClients.EtcdTools;

namespace AkkaRaft.EndToEnd.EtcdClients;

/// <summary><c>akkaraft import</c> reads a real etcd wherever etcdctl does.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class ImportSourceTests : IDisposable
{
    private const string Imported = "Imported and verified 1 keys and 1 leases";

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly TestAuthority _root = new("root CA");
    private readonly TestAuthority _intermediate;
    private readonly IReadOnlyList<int> _ports = Ports.Free(6);

    public ImportSourceTests()
    {
        _intermediate = new TestAuthority("intermediate CA", _root);
        _folder.File("root.pem", _root.Pem);
        _folder.File("intermediate.pem", _intermediate.Pem);
        foreach (var name in (string[])["server", "client"])
        {
            _intermediate.Issue(_folder.Path, name);
            File.AppendAllText(FileOf($"{name}.pem"), $"\n{_intermediate.Pem}\n");
        }
    }

    private string TlsUrl => $"https://127.0.0.1:{_ports[0]}";

    /// <summary>etcd knows only the root, so a client must send its intermediate CA.</summary>
    private string[] ServerTls =>
    [
        "--cert-file", FileOf("server.pem"), "--key-file", FileOf("server.key"), "--trusted-ca-file", FileOf("root.pem"),
        "--client-cert-auth",
    ];

    private string[] ClientTls => ["--cacert", FileOf("root.pem"), "--cert", FileOf("client.pem"), "--key", FileOf("client.key")];

    public void Dispose()
    {
        _http.Dispose();
        _intermediate.Dispose();
        _root.Dispose();
        _folder.Dispose();
    }

    [TheoryWith(SystemPackage.Etcd)]
    [InlineData("root.pem")]
    [InlineData("intermediate.pem")]
    public async Task Certificates_may_be_from_an_intermediate_CA(string trusted)
    {
        using var etcd = await StartEtcdAsync(_folder.Path, TlsUrl, ServerTls, ClientTls);
        await FillAsync(TlsUrl, ClientTls);
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1, TestCluster.NoElections);
        using var other = new TestAuthority("another CA");
        string[] own = ["--etcd-cert", FileOf("client.pem"), "--etcd-key", FileOf("client.key")];

        (await ImportAsync(cluster, [], ["--from-etcd", TlsUrl, "--etcd-cacert", _folder.File("other.pem", other.Pem), .. own]))
            .AssertRefused(1, "presents a certificate from another CA");
        (await ImportAsync(cluster, [], ["--from-etcd", $"localhost:{_ports[0]}", "--etcd-cacert", FileOf(trusted), .. own]))
            .AssertRefused(1, "presents a certificate for another host name");

        // An option wins over its variable, and a user does no harm while authentication is off.
        string[] variables = ["ETCDCTL_CACERT=absent.pem", "ETCDCTL_ENDPOINTS=ftp://wrong", "ETCDCTL_USER=root:secret"];
        var run = await ImportAsync(cluster, variables, ["--from-etcd", TlsUrl, "--etcd-cacert", FileOf(trusted), .. own]);

        Assert.Contains(Imported, run.AssertSucceeded());
    }

    [FactWith(SystemPackage.Etcd)]
    public async Task The_variables_of_etcdctl_are_enough_and_a_token_may_expire_meanwhile()
    {
        // The test reads etcd's counters on a second port, which has no TLS.
        var plain = $"http://127.0.0.1:{_ports[1]}";
        var tokens = $"--auth-token=jwt,priv-key={_folder.File("jwt.key", "signs the tokens")},sign-method=HS256,ttl=3s";
        using var etcd = await StartEtcdAsync(_folder.Path, TlsUrl, [.. ServerTls, tokens, $"--listen-metrics-urls={plain}"], ClientTls);
        await FillAsync(TlsUrl, ClientTls);
        await EtcdctlAsync(TlsUrl, [.. ClientTls, "user", "add", "root:se:cret"]);
        await EtcdctlAsync(TlsUrl, [.. ClientTls, "auth", "enable"]);
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1, TestCluster.NoElections);
        string[] variables =
        [
            $"ETCDCTL_ENDPOINTS={TlsUrl}", $"ETCDCTL_CACERT={FileOf("root.pem")}", $"ETCDCTL_CERT={FileOf("client.pem")}",
            $"ETCDCTL_KEY={FileOf("client.key")}", "ETCDCTL_USER=root",
        ];
        (await ImportAsync(cluster, variables, [])).AssertRefused(2, "or set ETCDCTL_PASSWORD");
        (await ImportAsync(cluster, [.. variables, "ETCDCTL_PASSWORD=wrong"], [])).AssertRefused(1, "authentication failed");

        var run = await ImportWithPauseAsync(cluster, plain, [.. variables, "ETCDCTL_PASSWORD=se:cret"], () =>
        {
            // A JWT expires at a fixed time. etcd's counter below shows that it did.
            var expiry = DateTime.UtcNow.AddSeconds(4);
            return Eventually.IsTrueAsync("the end of the token", () => Task.FromResult(DateTime.UtcNow > expiry));
        });

        Assert.Contains(Imported, run.AssertSucceeded());
        Assert.NotEqual(0, await RangesAsync(plain, "Unauthenticated"));
    }

    [TheoryWith(SystemPackage.Etcd)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_leader_of_etcd_may_die_meanwhile(bool readsFromLeader)
    {
        var urls = _ports.Select(port => $"http://127.0.0.1:{port}").ToArray();
        var peers = string.Join(',', urls[3..].Select((url, member) => $"m{member}={url}"));
        using var first = StartMember(0);
        using var second = StartMember(1);
        using var third = StartMember(2);
        await first.UntilAsync("etcd is ready", async () => (await TryEtcdctlAsync(urls[0], "get", "any")).ExitCode == 0);
        await FillAsync(urls[0], []);
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1, TestCluster.NoElections);
        var metrics = await Task.WhenAll(urls[..3].Select(url => _http.GetStringAsync($"{url}/metrics")));
        var leader = Array.FindIndex(metrics, text => text.Contains("\netcd_server_is_leader 1"));
        var follower = urls[(leader + 1) % 3];
        string[] endpoints = readsFromLeader ? [urls[leader], follower] : [follower];

        var run = await ImportWithPauseAsync(cluster, endpoints[0], [$"ETCDCTL_ENDPOINTS={string.Join(',', endpoints)}"], () =>
        {
            new[] { first, second, third }[leader].Kill();
            return Task.CompletedTask;
        });

        Assert.Contains(Imported, run.AssertSucceeded());

        // The long election timeout makes the import's next read wait for the new leader.
        RunningProgram StartMember(int member) => new(
            _folder.Path,
            [
                "etcd", $"--name=m{member}", $"--listen-client-urls={urls[member]}", $"--advertise-client-urls={urls[member]}",
                $"--listen-peer-urls={urls[member + 3]}", $"--initial-advertise-peer-urls={urls[member + 3]}", $"--initial-cluster={peers}",
                "--election-timeout=3000",
            ]);
    }

    private static Task<CommandLineRun> ImportAsync(TestCluster cluster, string[] variables, string[] options)
    {
        string[] import = [CommandLineRun.Program, "import", .. options, "--timeout", "50", "--contact", .. cluster.Contacts];
        return CommandLineRun.RunOtherAsync("env", [.. variables, "dotnet", .. import]);
    }

    private static async Task FillAsync(string url, string[] client)
    {
        var lease = (await EtcdctlAsync(url, [.. client, "lease", "grant", "3600"])).Split(' ')[1];
        await EtcdctlAsync(url, [.. client, "put", "key", "value", "--lease", lease]);
    }

    /// <summary>Pauses the store, so that the import waits after it has counted the keys, and before it reads them.</summary>
    private async Task<CommandLineRun> ImportWithPauseAsync(TestCluster cluster, string etcdUrl, string[] variables, Func<Task> meanwhile)
    {
        var ranges = await RangesAsync(etcdUrl, "OK");
        cluster.Pause(0);
        var import = ImportAsync(cluster, variables, []);
        await Eventually.IsTrueAsync("the count", async () => import.IsCompleted || await RangesAsync(etcdUrl, "OK") > ranges);
        await meanwhile();
        cluster.Resume(0);
        return await import;
    }

    private async Task<int> RangesAsync(string url, string code)
    {
        var counter = $"grpc_server_handled_total{{grpc_code=\"{code}\",grpc_method=\"Range\",";
        var lines = (await _http.GetStringAsync($"{url}/metrics")).Split('\n');
        return lines.Where(line => line.StartsWith(counter, StringComparison.Ordinal)).Sum(line => int.Parse(line.Split(' ')[1]));
    }

    private string FileOf(string name) => Path.Combine(_folder.Path, name);
}
