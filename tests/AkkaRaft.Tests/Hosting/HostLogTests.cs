using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using Akka.Remote;
using Akka.TestKit;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace AkkaRaft.Tests.Hosting;

/// <summary>A host warns of problems, and not of what happens in each healthy cluster.</summary>
[Trait("Lane", "ci")]
#pragma warning disable CA1001 // xunit calls DisposeAsync.
public sealed class HostLogTests : IAsyncLifetime
#pragma warning restore CA1001
{
    private readonly TestHosts _hosts = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _hosts.DisposeAsync().AsTask();

    [Fact]
    public async Task A_slow_first_start_logs_no_warning_and_a_dead_member_a_few_without_a_stack_trace()
    {
        var first = await StartAsync(0);
        await first.PrintsAsync("is waiting for node1, node2 to start");
        await Task.WhenAll(StartAsync(1), StartAsync(2));
        await Task.WhenAll(_hosts.Running.Select(node => _hosts[node].Client.WhenReadyAsync())).WaitAsync(Eventually.Timeout);
        await first.Client.TransferLeadershipAsync(new("node0"));
        Assert.DoesNotContain(_hosts.Running.SelectMany(node => _hosts[node].Warnings), warning => !IsCausedByLoad(warning));

        await ((IRemoteActorRefProvider)((ExtendedActorSystem)_hosts[2].System).Provider).Transport.Shutdown();

        await Eventually.IsTrueAsync("Akka's warning", () => first.Warnings.Any(line => line.Contains($"[{AddressOf(2)}]")));
        await Eventually.IsTrueAsync("the server's warning", () => first.Warnings.Any(line => line.Contains("node2 has not responded")));
        Assert.DoesNotContain(first.Printed, line => line.Contains("EndpointDisassociatedException"));
    }

    [Fact]
    public async Task With_both_levels_at_Debug_a_host_logs_votes_and_commits_without_the_debug_lines_of_Akka()
    {
        var host = await _hosts.StartAsync(
            0,
            akka => akka
                .WithRaftLogging()
                .AddHocon("akka.loglevel = DEBUG", HoconAddMode.Prepend)
                .WithRaft(_ => new Tally(new Step(1)), raft =>
                {
                    raft.ServerId = "node0";
                    raft.AddMembers([$"node0=127.0.0.1:{_hosts.PortOf(0)}"]);
                    raft.UseFileJournal(_hosts.PathOf(raft.ServerId));
                }),
            services => services.AddLogging(logging => logging.AddFilter("AkkaRaft", LogLevel.Debug)));

        await host.PrintsAsync("node0 term 1: commits entry 1: stored on a majority");
        Assert.Contains(host.Printed, line => line.Contains("node0 term 1: counts its own vote: 1 of 1 in favor, a majority"));
        Assert.DoesNotContain(host.Printed, line => line.Contains("Starting prune timer"));
    }

    [Fact]
    public async Task A_node_of_the_application_that_refuses_connections_is_a_warning_at_once()
    {
        var host = await StartAsync(0);

        host.System.ActorSelection($"{AddressOf(3)}/user/mine").Tell("hello");

        await Eventually.IsTrueAsync("the warning", () => host.Warnings.Any(line => line.Contains($"[{AddressOf(3)}]")));
    }

    [Fact]
    public async Task The_dead_letters_of_a_closed_connection_are_left_out_and_those_of_the_application_are_not()
    {
        var host = await StartAsync(0);
        var ofRemoting = await host.System.ActorSelection("/system/endpointManager").ResolveOne(Eventually.Timeout);
        var ofApplication = host.System.ActorOf(Props.Empty, "mine");

        host.System.EventStream.Publish(new DeadLetter("a timer", ActorRefs.Nobody, ofRemoting));
        host.System.EventStream.Publish(new DeadLetter("an order", ActorRefs.Nobody, ofApplication));

        await host.PrintsAsync("an order");
        Assert.DoesNotContain(host.Printed, line => line.Contains("a timer"));
    }

    [Fact]
    public void Only_a_refused_connection_to_a_server_that_may_still_start_is_routine()
    {
        const string seed = "akka.tcp://app@[::1]:5001";
        var lines = new RemotingLines([seed]);
        var late = RemotingLines.StartPeriod;
        Assert.True(lines.IsRoutine(Failure(seed, "Connection refused"), TimeSpan.Zero));
        Assert.False(lines.IsRoutine(Failure(seed, "Connection refused"), late));
        Assert.False(lines.IsRoutine(Failure(seed, "Name or service not known"), TimeSpan.Zero));
        Assert.True(lines.IsRoutine(Failure("akka.tcp://akkaraft-client@127.0.0.1:40000", "Connection refused"), late));

        lines.OnConnected(Address.Parse(seed));
        Assert.False(lines.IsRoutine(Failure(seed, "Connection refused"), TimeSpan.Zero));

        var others = Enumerable.Range(1, RemotingLines.MaxServers).Select(port => new Address("akka.tcp", "app", "host", port)).ToList();
        others.ForEach(lines.Expect);
        Assert.True(lines.IsRoutine(Failure($"{others[^2]}", "Connection refused"), TimeSpan.Zero));
        Assert.False(lines.IsRoutine(Failure($"{others[^1]}", "Connection refused"), TimeSpan.Zero));

        static Warning Failure(string node, string why) =>
            new("remoting", typeof(object), $"AssociationError [akka.tcp://app@[::1]:5000] -> {node}: Error [{why}] []");
    }

    /// <summary>In Akka.Hosting 1.5.75, each call of ConfigureLoggers replaces the list of loggers.</summary>
    [Fact]
    public async Task The_listener_of_EventFilter_stays_and_no_line_is_logged_twice()
    {
        var host = await _hosts.StartAsync(0, akka => akka
            .ConfigureLoggers(loggers => loggers.AddLogger<TestEventListener>().AddLoggerFactory())
            .WithRaftLogging()
            .WithRaftLogging());

        Assert.Equal([typeof(TestEventListener), typeof(RaftLogger)], host.System.Settings.Loggers.Select(Type.GetType));
    }

    [Fact]
    public async Task The_guards_keep_the_transport_adapters_of_the_application()
    {
        const string key = "akka.remote.dot-netty.tcp.applied-adapters";

        var host = await _hosts.StartAsync(0, akka => akka.AddHocon($"{key} = [trttl]", HoconAddMode.Prepend).WithRaftGuards());

        Assert.Equal(["raft-gate", "trttl"], host.System.Settings.Config.GetStringList(key));
    }

    [Fact]
    public async Task A_client_without_health_checks_warns_before_its_certificate_expires()
    {
        using var authority = new TestAuthority("the CA");
        using var tls = new TestTls(authority);
        authority.Issue(tls.Folder, "client", daysLeft: 2);

        var host = await _hosts.StartAsync(0, akka => akka.AddHocon(Raft.ClientConfig, HoconAddMode.Append).WithRaftLogging()
            .WithRaftTls(tls.FileOf("ca.pem"), tls.FileOf("client.pem"), tls.FileOf("client.key")));

        await host.PrintsAsync("certificate expires on");
    }

    /// <summary>These report that a process was paused, which happens on a busy machine.</summary>
    private static bool IsCausedByLoad(string warning) => warning.Contains("heartbeats late") || warning.Contains("has not responded");

    private string AddressOf(int node) => $"akka.tcp://app@127.0.0.1:{_hosts.PortOf(node)}";

    private Task<TestHost> StartAsync(int node) => _hosts.StartAsync(node, akka => akka
        .WithRaftLogging()
        .WithRaftClient(client => client.Timeout = TimeSpan.FromMinutes(1))
        .WithRaft(_ => new Tally(new Step(1)), raft =>
        {
            raft.ServerId = $"node{node}";
            raft.StartTimeout = TimeSpan.Zero;
            raft.AddMembers(Enumerable.Range(0, 3).Select(member => $"node{member}=127.0.0.1:{_hosts.PortOf(member)}"));
            raft.UseFileJournal(_hosts.PathOf(raft.ServerId));
        }));
}
