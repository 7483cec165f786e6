using System.Collections.Concurrent;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Nodes;
using AkkaRaft.Testing;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Cluster = AkkaRaft.Soak.Nodes.Cluster;

namespace AkkaRaft.Soak.Subjects;

/// <summary>Nodes of <c>akkaraft</c>, with an etcd client that never retries. Each request goes to a random member.</summary>
internal sealed class StoreSubject(Cluster cluster) : SingleGroupSubject(cluster)
{
    private const string FloodPrefix = "flood/";

    /// <summary>Shorter than a pause, so that a paused leader gets new requests, which it must not answer from its old state.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    /// <summary>On slow disks, a write waits for the sync in progress, and then for its own.</summary>
    private static readonly TimeSpan DeadlineOnSlowDisks = TimeSpan.FromSeconds(10);

    /// <summary>After this, the watch resumes on another member. So all members must have the same history.</summary>
    private static readonly TimeSpan WatchTime = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<SoakNode, Lazy<GrpcChannel>> _channels = new();

    /// <summary>The revision that the watch must deliver next. An empty store has revision 1, and each write changes one key.</summary>
    private long _nextRevision = 2;

    protected override RaftClient Client => Services.GetRequiredService<RaftClient>();

    /// <summary>Writes a node's HOCON file, and returns its path.</summary>
    public static string WriteConfig(Cluster cluster, NodeSettings node)
    {
        var options = node.Options;
        var shipped = Path.Combine(AppContext.BaseDirectory, "hocon", options.UsesFileJournal ? "file-journal.conf" : "cluster.conf");
        var members = node.Members.Select(member => $"{{ id = {member.Key}, address = \"{NodeSettings.AddressOf(member.Value)}\" }}");
        const string shortTimeouts = "akka-raft { election-timeout-min = 150ms, election-timeout-max = 300ms, heartbeat-interval = 50ms }";
        var file = cluster.FileOf($"{node.Name}.conf");
        File.WriteAllText(file, $$"""
            include {{HoconText.Quote(shipped)}}
            {{node.Hocon()}}
            {{cluster.Tls.Overrides}}
            {{(options.HasShortTimeouts ? shortTimeouts : "")}}
            akka-raft.server-id = {{node.Name}}
            akka-raft.join = {{(node.Join ? "on" : "off")}}
            akka-raft.members = [
            {{string.Join('\n', members)}}
            ]
            akka-raft.data-directory = {{HoconText.Quote(node.Directory)}}
            akka-raft.store-limits.history-size = 8MiB
            akkaraft {
              event-loop = {{(options.UsesEventLoop ? "on" : "off")}}
              http.port = {{node.Ports.Http}}
              etcd.port = {{node.Ports.ListeningEtcd}}
              etcd.cert-file = ${akka-raft.tls.certificate}
              etcd.key-file = ${akka-raft.tls.key}
              etcd.trusted-ca-file = ${akka-raft.tls.client-ca}
            }
            """);
        return file;
    }

    public override async Task FollowAsync(Action<string, Content> onChange, CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await WatchAsync(onChange);
            }
            catch (Exception failure) when (failure is IOException || (failure is RpcException outage && IsOutage(outage)))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), stop);
            }
        }
    }

    public override async Task<bool> SendCostlyAsync(int number)
    {
        var txn = new TxnRequest { Success = { CostlyOperations(number) } };
        try
        {
            await new KV.KVClient(AnyChannel()).TxnAsync(txn, deadline: DateTime.UtcNow + Deadline);
            return true;
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.ResourceExhausted || IsOutage(failure))
        {
            return false;
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        foreach (var channel in _channels.Values)
        {
            channel.Value.Dispose();
        }
    }

    /// <summary>This client only asks for the status.</summary>
    protected override void Configure(AkkaConfigurationBuilder akka) => akka.WithRaftClient(AddContacts);

    protected override void AddServices(IServiceCollection services) => services.AddRaftClient();

    protected override async Task RestoreAsync(string backup)
    {
        var config = WriteConfig(Cluster, Cluster.SettingsOf(Cluster.Members[0]));
        if (await Akkaraft.RunAsync(Cluster, "restore", backup, "--config", config) is { } output)
        {
            throw new SoakFailure(output);
        }

        Cluster.Start(Cluster.Members);
    }

    protected override async Task<Reply> ExecuteAsync(Request request)
    {
        try
        {
            return new Reply(Outcome.Answered, await CallAsync(request));
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.NotFound)
        {
            return new Reply(Outcome.Failed, Reason: failure.Status.Detail);
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.ResourceExhausted)
        {
            return new Reply(Outcome.Refused, Reason: failure.Status.Detail);
        }
        catch (RpcException failure) when (WasNotSent(failure))
        {
            return new Reply(Outcome.Refused, Reason: "no connection");
        }
        catch (RpcException failure) when (IsOutage(failure))
        {
            var isFromServer = failure.Status is { DebugException: null, Detail.Length: > 0 };
            return new Reply(Outcome.Indeterminate, Reason: isFromServer ? failure.Status.Detail : $"{failure.StatusCode}");
        }
    }

    /// <summary>The first requests of a flood write many keys, and the others scan them. Every second one is a command.</summary>
    private static IEnumerable<RequestOp> CostlyOperations(int number)
    {
        const int writers = 40;
        if (number < writers)
        {
            return Enumerable.Range(0, 128).Select(key => Put($"{number}/{key}"));
        }

        var allKeys = ByteString.CopyFrom(0);
        var scan = new RequestOp { RequestRange = new() { Key = allKeys, RangeEnd = allKeys, MinModRevision = long.MaxValue } };
        return Enumerable.Repeat(scan, 15).Append(number % 2 == 0 ? Put("last") : scan);

        static RequestOp Put(string key) => new() { RequestPut = new() { Key = ByteString.CopyFromUtf8(FloodPrefix + key) } };
    }

    private static bool WasNotSent(RpcException failure) => failure.Status.DebugException
        is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError };

    /// <summary>Only failures of the transport have a <c>DebugException</c>.</summary>
    private static bool IsOutage(RpcException failure) =>
        failure.Status is { StatusCode: StatusCode.Unavailable or StatusCode.DeadlineExceeded } or { DebugException: not null };

    private static ByteString Encode(long value) => ByteString.CopyFromUtf8($"{value} {Request.Padding}");

    private static Content Decode(Mvccpb.KeyValue? stored) => stored is not { Version: > 0 }
        ? Content.Empty
        : new Content(long.Parse(stored.Value.ToStringUtf8().Split(' ')[0], CultureInfo.InvariantCulture), stored.Version);

    private async Task<Content> CallAsync(Request request)
    {
        var kv = new KV.KVClient(AnyChannel());
        var options = new CallOptions(deadline: DateTime.UtcNow + (Cluster.HasSlowDisks ? DeadlineOnSlowDisks : Deadline));
        var key = ByteString.CopyFromUtf8(request.Key);

        // The store has no code that throws. A lease that does not exist fails a write at the same point, after it is in the log.
        var lease = request.NeedsFixes > Cluster.Build.Fixes ? 1 : 0;
        var put = new PutRequest { Key = key, Value = Encode(request.Value), Lease = lease, PrevKv = true };
        switch (request.Kind)
        {
            case RequestKind.Read:
                return Decode((await kv.RangeAsync(new() { Key = key }, options)).Kvs.SingleOrDefault());
            case RequestKind.Write:
                return Decode((await kv.PutAsync(put, options)).PrevKv);
            case RequestKind.Delete:
                return Decode((await kv.DeleteRangeAsync(new() { Key = key, PrevKv = true }, options)).PrevKvs.SingleOrDefault());
            default:
                var compare = request.Expected == 0
                    ? new Compare { Key = key, Version = 0 }
                    : new Compare { Key = key, Target = Compare.Types.CompareTarget.Value, Value = Encode(request.Expected) };
                var txn = new TxnRequest { Compare = { compare } };
                txn.Success.Add(new RequestOp { RequestPut = put });
                txn.Failure.Add(new RequestOp { RequestRange = new() { Key = key } });
                var response = (await kv.TxnAsync(txn, options)).Responses.Single();
                return Decode(response.ResponsePut?.PrevKv ?? response.ResponseRange?.Kvs.SingleOrDefault());
        }
    }

    private async Task WatchAsync(Action<string, Content> onChange)
    {
        using var watch = new Watch.WatchClient(AnyChannel()).Watch(deadline: DateTime.UtcNow + WatchTime);
        var allKeys = ByteString.CopyFrom(0);
        var create = new WatchCreateRequest { Key = allKeys, RangeEnd = allKeys, StartRevision = _nextRevision };
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create });
        await foreach (var response in watch.ResponseStream.ReadAllAsync())
        {
            if (response.Canceled)
            {
                throw new SoakFailure($"The watch from revision {_nextRevision} was canceled: {response}");
            }

            foreach (var change in response.Events)
            {
                // A flood writes many keys in one revision, and none of them is a register.
                var isOfFlood = change.Kv.Key.ToStringUtf8().StartsWith(FloodPrefix, StringComparison.Ordinal);
                if (isOfFlood && _nextRevision - change.Kv.ModRevision is 0 or 1)
                {
                    _nextRevision = change.Kv.ModRevision + 1;
                    continue;
                }

                if (change.Kv.ModRevision != _nextRevision)
                {
                    throw new SoakFailure($"The watch delivered revision {change.Kv.ModRevision} instead of {_nextRevision}.");
                }

                _nextRevision++;
                onChange(change.Kv.Key.ToStringUtf8(), Decode(change.Kv));
            }
        }
    }

    private GrpcChannel AnyChannel()
    {
        var members = Cluster.Members;
        return _channels.GetOrAdd(members[Random.Shared.Next(members.Count)], node => new Lazy<GrpcChannel>(() => Connect(node))).Value;
    }

    private GrpcChannel Connect(SoakNode node)
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPem(Cluster.Tls.Authority.Pem);
        var handler = new SocketsHttpHandler
        {
            SslOptions = new() { CertificateChainPolicy = trust, ClientCertificates = [Cluster.Tls.Certificate(TestTls.App)] },
        };

        // With an HttpClient, gRPC connects for each call if necessary, without a backoff.
        var options = new GrpcChannelOptions { HttpClient = new HttpClient(handler), DisposeHttpClient = true };
        return GrpcChannel.ForAddress($"https://127.0.0.1:{node.Ports.PublicEtcd}", options);
    }
}
