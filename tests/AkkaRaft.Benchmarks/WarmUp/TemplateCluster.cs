using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Testing;

namespace AkkaRaft.Benchmarks.WarmUp;

/// <summary>One second of load. The CPU time is that of all hosts, and the memory is that of an average host.</summary>
internal sealed record LoadSecond(long Commands, double CpuSeconds, double ClientCpuSeconds, double ResidentBytes);

/// <summary>Three hosts from the template, with TLS between them. Requests go to each in turn, as from a load balancer.</summary>
internal sealed class TemplateCluster(string program) : IDisposable
{
    private static readonly string[] ServerIds = ["a", "b", "c"];
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(20);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkaraft-benchmark-");
    private readonly HttpClient _http = new();
    private readonly List<RunningProgram> _hosts = [];
    private readonly List<Uri> _urls = [];
    private readonly IReadOnlyList<int> _ports = Ports.Free(2 * ServerIds.Length);
    private long _commands;
    private long _failures;

    /// <summary>How many commands of the load have failed.</summary>
    public long Failures => Interlocked.Read(ref _failures);

    /// <summary>Starts the hosts, or kills and restarts them. Returns the time until the first write.</summary>
    public async Task<TimeSpan> StartAsync(CancellationToken cancellation)
    {
        Kill();
        var tls = Certificates.Issue(Path.Combine(_folder.FullName, "certificates"));
        var members = ServerIds.Select((id, node) => $"--Raft:Members:{id}={Certificates.Host}:{_ports[node]}").ToList();
        var watch = Stopwatch.StartNew();
        foreach (var (node, id) in ServerIds.Index())
        {
            var url = $"http://{Certificates.Host}:{_ports[ServerIds.Length + node]}";
            var name = $"node{node + 1}";
            string[] command =
            [
                program, $"--urls={url}", $"--Raft:ServerId={id}", .. members, $"--DataDirectory={Path.Combine(_folder.FullName, id)}",
                $"--Tls:Ca={tls.Ca}", $"--Tls:Certificate={tls.CertificateOf(name)}", $"--Tls:Key={tls.KeyOf(name)}",
            ];
            _hosts.Add(new RunningProgram(Path.GetDirectoryName(program)!, command, ClusterSettings.NodeEnvironment));
            _urls.Add(new Uri($"{url}/counter/1"));
        }

        await RetryUntilWrittenAsync(node: 0, cancellation);
        var firstWrite = watch.Elapsed;

        // The others may not listen yet.
        await Task.WhenAll(RetryUntilWrittenAsync(node: 1, cancellation), RetryUntilWrittenAsync(node: 2, cancellation));
        return firstWrite;
    }

    /// <summary>Runs callers in a closed loop. Only successful commands count toward the rate.</summary>
    public async Task<List<LoadSecond>> LoadAsync(int callers, int seconds, CancellationToken cancellation)
    {
        var sampling = SampleAsync(seconds, cancellation);
        await Task.WhenAll(Enumerable.Range(0, callers).Select(CallAsync));
        return await sampling;

        async Task CallAsync(int first)
        {
            for (var turn = first; !sampling.IsCompleted; turn++)
            {
                try
                {
                    await AddAsync(turn % _urls.Count, cancellation);
                    Interlocked.Increment(ref _commands);
                }
                catch (HttpRequestException failure) when (failure.StatusCode is not null)
                {
                    if (Interlocked.Increment(ref _failures) == 1)
                    {
                        Console.WriteLine($"The first failed command: {failure.Message}");
                    }
                }
            }
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        Kill();
        _folder.Delete(recursive: true);
    }

    private void Kill()
    {
        _hosts.ForEach(host => host.Dispose());
        _hosts.Clear();
        _urls.Clear();
    }

    private async Task<List<LoadSecond>> SampleAsync(int seconds, CancellationToken cancellation)
    {
        List<LoadSecond> samples = [];
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        var before = Totals();
        while (samples.Count < seconds && await timer.WaitForNextTickAsync(cancellation))
        {
            var now = Totals();
            samples.Add(now with
            {
                Commands = now.Commands - before.Commands,
                CpuSeconds = now.CpuSeconds - before.CpuSeconds,
                ClientCpuSeconds = now.ClientCpuSeconds - before.ClientCpuSeconds,
            });
            before = now;
        }

        return samples;
    }

    private LoadSecond Totals()
    {
        var hosts = _hosts.ConvertAll(host => ProcessFigures.Of(host.Id));
        return new LoadSecond(
            Interlocked.Read(ref _commands),
            hosts.Sum(host => host.CpuSeconds),
            ProcessFigures.CpuSecondsOf(Environment.ProcessId),
            hosts.Average(host => host.ResidentBytes));
    }

    private async Task RetryUntilWrittenAsync(int node, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                await AddAsync(node, cancellation);
                return;
            }
            catch (HttpRequestException failure) when (_hosts[node].HasExited || waited.Elapsed > Eventually.Timeout)
            {
                throw new BenchmarkException($"Host {ServerIds[node]} takes no write: {failure.Message}\n{_hosts[node].LastLines}");
            }
            catch (HttpRequestException)
            {
                await Task.Delay(RetryInterval, cancellation);
            }
        }
    }

    private async Task AddAsync(int node, CancellationToken cancellation)
    {
        using var response = await _http.PostAsync(_urls[node], content: null, cancellation);
        if (!response.IsSuccessStatusCode)
        {
            var body = await response.Content.ReadAsStringAsync(cancellation);
            throw new HttpRequestException($"{response.StatusCode}: {body}", inner: null, response.StatusCode);
        }
    }
}
