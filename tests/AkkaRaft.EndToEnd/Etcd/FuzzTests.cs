using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json;
using AkkaRaft.EndToEnd.Harness;
using Etcdserverpb;
using Grpc.Core;
using Xunit.Abstractions;
using static AkkaRaft.EndToEnd.Etcd.Stubs;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>Each input has its number as its seed. AKKARAFT_LONG=1 sends a million.</summary>
[Trait("Lane", "nightly-etcd")]
public sealed class FuzzTests(ITestOutputHelper output) : IDisposable
{
    private const int RoundSize = 2000;
    private const int MaxGrowthMegabytes = 100;
    private static readonly int Inputs = Environment.GetEnvironmentVariable("AKKARAFT_LONG") == "1" ? 1_000_000 : 20_000;
    private static readonly ParallelOptions Concurrency = new() { MaxDegreeOfParallelism = 48 };
    private readonly HttpClient _http = new() { Timeout = CallTimeout };
    private readonly ConcurrentDictionary<string, int> _outcomes = new();
    private readonly ConcurrentDictionary<string, string> _faults = new();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task Mutated_requests_get_proper_responses_and_neither_stop_a_node_nor_fill_its_memory()
    {
        await using var cluster = TestCluster.Start(
            new TestClusterOptions { Nodes = 1, WithEtcd = true, Overrides = "akka-raft.snapshot-entries = 2000", Output = CheckLog });
        await cluster.WaitForEtcdAsync(0);
        _http.BaseAddress = new Uri(cluster.EtcdUrls[0]);
        using var etcd = new Stubs(cluster.EtcdUrls[0]);
        var megabytes = new List<long>();
        var root = new Metadata();
        var guest = default(string);
        for (var first = 0; first < Inputs && _faults.Count < 20; first += RoundSize)
        {
            if (first == Inputs / 10 * 8)
            {
                await EnableAuthAsync(etcd);
                root.Add("token", await LogInAsync(etcd, "root"));
                guest = await LogInAsync(etcd, "guest");
            }

            var revision = await EmptyStoreAsync(etcd, root);
            await Parallel.ForAsync(first, first + RoundSize, Concurrency, (i, _) => SendAsync(new FuzzInputs(i).Draw(revision), guest));
            Assert.True(cluster.IsRunning(0), cluster.LastLines(0));
            using var process = Process.GetProcessById(cluster.ProcessId(0));
            megabytes.Add(process.WorkingSet64 >> 20);
        }

        // The minimum of several rounds leaves out garbage that is not collected yet.
        var tenths = megabytes.Chunk(Inputs / RoundSize / 10).Select(rounds => rounds.Min()).ToList();
        output.WriteLine($"MiB: {string.Join(' ', tenths)}; outcomes: {string.Join(' ', _outcomes.OrderBy(outcome => outcome.Key))}");
        Assert.True(_faults.IsEmpty, string.Join('\n', _faults));
        Assert.InRange(tenths[^1], 1, tenths[2] + MaxGrowthMegabytes);
        Assert.InRange(_outcomes[nameof(StatusCode.OK)], Inputs / 10, Inputs);

        // What the inputs left in the journal and in the snapshots must be readable too.
        await etcd.Auth.AuthDisableAsync(new(), root);
        var last = await EmptyStoreAsync(etcd, []);
        await cluster.KillAsync(0);
        cluster.StartNode(0);
        await cluster.WaitForEtcdAsync(0);
        Assert.InRange(await etcd.PutAsync("alive"), last + 1, long.MaxValue);
        Assert.Null((await cluster.Client.StatusAsync(cluster.Contacts[0])).StateMachineFailure);
    }

    private static async Task<string> LogInAsync(Stubs etcd, string user) =>
        (await etcd.Auth.AuthenticateAsync(new() { Name = user, Password = user })).Token;

    private static async Task EnableAuthAsync(Stubs etcd)
    {
        foreach (var name in (string[])["root", "guest"])
        {
            await etcd.Auth.RoleAddAsync(new() { Name = name });
            await etcd.Auth.UserAddAsync(new() { Name = name, Password = name });
            await etcd.Auth.UserGrantRoleAsync(new() { User = name, Role = name });
        }

        var range = new Authpb.Permission { PermType = Authpb.Permission.Types.Type.Readwrite, Key = Bytes("\0"), RangeEnd = Bytes("z") };
        await etcd.Auth.RoleGrantPermissionAsync(new() { Name = "guest", Perm = range });
        await etcd.Auth.AuthEnableAsync(new());
    }

    /// <summary>Removes what valid inputs have stored, so that only a leak makes the node grow.</summary>
    private static async Task<long> EmptyStoreAsync(Stubs etcd, Metadata root)
    {
        foreach (var alarm in (await etcd.Maintenance.AlarmAsync(new(), root)).Alarms)
        {
            await etcd.Maintenance.AlarmAsync(
                new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = alarm.Alarm, MemberID = alarm.MemberID }, root);
        }

        // A lease may expire before it is revoked.
        var leases = (await etcd.Leases.LeaseLeasesAsync(new(), root)).Leases;
        await Task.WhenAny(Task.WhenAll(leases.Select(lease => etcd.Leases.LeaseRevokeAsync(new() { ID = lease.ID }, root).ResponseAsync)));
        await etcd.Kv.DeleteRangeAsync(new() { Key = Bytes("\0"), RangeEnd = Bytes("\0") }, root);
        var revision = (await etcd.Kv.PutAsync(PutOf("a"), root)).Header.Revision;
        await etcd.Kv.CompactAsync(new() { Revision = revision }, root);
        return revision;
    }

    private void CheckLog(string node, string line)
    {
        if (line.Contains("Exception") || line.Contains("ERROR"))
        {
            _faults.TryAdd(line, node);
        }
    }

    private async ValueTask SendAsync(FuzzInput input, string? token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, input.Path)
        {
            Version = input.IsJson && input.Seed % 4 > 0 ? HttpVersion.Version11 : HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(input.Body),
        };
        request.Content.Headers.ContentType = new(input.IsJson ? "application/json" : "application/grpc");
        if ((input.Header ?? (token is null ? null : ("authorization", token))) is var (name, value))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using var abandon = new CancellationTokenSource(input.MayWait ? 100 : Timeout.Infinite);
        var outcome = "Abandoned";
        try
        {
            using var response = await _http.SendAsync(request, abandon.Token);
            var status = input.IsJson ? await JsonStatusAsync(response) : GrpcStatus(response);
            outcome = $"{status.StatusCode}";
            if (!IsDeliberate(status))
            {
                _faults.TryAdd($"{status}", $"{input}");
            }
        }
        catch (Exception failure)
        {
            if (!abandon.IsCancellationRequested)
            {
                _faults.TryAdd(failure.GetBaseException().Message, $"{input}");
            }
        }

        _outcomes.AddOrUpdate(outcome, 1, (_, count) => count + 1);
    }

    private static bool IsDeliberate(Status status) => status.StatusCode switch
    {
        StatusCode.Unknown => status.Detail.Split(' ')[0] is "etcdserver:" or "election:" or "mutex:" or "\"leader\"",
        StatusCode.Internal when status.Detail.StartsWith("etcdserver:") => false,
        StatusCode.Unavailable => false,
        _ => !status.Detail.Contains("Exception"),
    };

    private static Status GrpcStatus(HttpResponseMessage response)
    {
        var headers = response.Headers.Concat(response.TrailingHeaders).ToDictionary(header => header.Key, header => header.Value.First());
        return new(Enum.Parse<StatusCode>(headers["grpc-status"]), Uri.UnescapeDataString(headers.GetValueOrDefault("grpc-message", "")));
    }

    private static async Task<Status> JsonStatusAsync(HttpResponseMessage response)
    {
        // A keep-alive stream without requests has no responses.
        var body = await response.Content.ReadAsStringAsync();
        var last = JsonElement.Parse(body == "" && response.IsSuccessStatusCode ? "{}" : body.TrimEnd().Split('\n')[^1]);
        if (!last.TryGetProperty("error", out var error))
        {
            return Status.DefaultSuccess;
        }

        var (details, code) = error.ValueKind == JsonValueKind.Object ? (error, "grpc_code") : (last, "code");
        return new((StatusCode)details.GetProperty(code).GetInt32(), details.GetProperty("message").GetString()!);
    }
}
