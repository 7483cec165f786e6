using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Testing;

/// <summary>
/// The nodes of a test in this process, in real time. Every harness for a cluster builds on it. A node keeps its port and its folder across
/// restarts, and whatever still runs is ended with the test.
/// </summary>
public sealed class TestHosts : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly ConcurrentDictionary<int, int> _ports = new();
    private readonly ConcurrentDictionary<int, TestHost> _hosts = new();
    private readonly List<ActorSystem> _systems = [];

    /// <summary>The nodes whose hosts are running.</summary>
    public ICollection<int> Running => _hosts.Keys;

    /// <summary>The actor systems without a host, in the order of their starts.</summary>
    public IReadOnlyList<ActorSystem> Systems => _systems;

    public TestHost this[int node] => _hosts[node];

    public int PortOf(int node) => _ports.GetOrAdd(node, _ => Ports.Free(1)[0]);

    /// <summary>Gives a node another port for its next start.</summary>
    public void Move(int node) => _ports.TryRemove(node, out _);

    public void Move(int node, int port) => _ports[node] = port;

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    /// <summary>Starts a node's host. If that fails, the host is ended before the exception is passed on.</summary>
    public async Task<TestHost> StartAsync(int node, Action<AkkaConfigurationBuilder> akka, Action<IServiceCollection>? services = null)
    {
        var host = new TestHost(akka, services, usesRaftLogging: false);
        try
        {
            await host.StartAsync();
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }

        _hosts[node] = host;
        return host;
    }

    /// <inheritdoc cref="TestHost.Launch" />
    public void Launch(int node, Action<AkkaConfigurationBuilder> akka, Action<IServiceCollection> services)
    {
        _hosts[node] = new TestHost(akka, services);
        _hosts[node].Launch();
    }

    /// <summary>Starts a plain actor system named <c>app</c>, as a user without Akka.Hosting would.</summary>
    public ActorSystem StartSystem(Config config) => StartSystem(ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config)));

    /// <inheritdoc cref="StartSystem(Config)" />
    public ActorSystem StartSystem(ActorSystemSetup setup)
    {
        var system = ActorSystem.Create("app", setup);
        _systems.Add(system);
        return system;
    }

    /// <summary>Stops hosts gracefully. A node that is not running is left out.</summary>
    public Task StopAsync(params IEnumerable<int> nodes) => Task.WhenAll(Take(nodes).Select(host => host.DisposeAsync().AsTask()));

    /// <inheritdoc cref="TestHost.KillAsync" />
    public Task KillAsync(params IEnumerable<int> nodes) => Task.WhenAll(Take(nodes).Select(host => host.KillAsync()));

    public async ValueTask DisposeAsync()
    {
        await KillAsync(Running);
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
        _folder.Dispose();
    }

    private List<TestHost> Take(IEnumerable<int> nodes) =>
        [.. nodes.Select(node => _hosts.TryRemove(node, out var host) ? host : null).OfType<TestHost>()];
}
