using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Persistence;
using AkkaRaft.Sharding;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary>The calls that form a cluster or a region, in a host that is the only member. It always listens on loopback.</summary>
[Trait("Lane", "ci")]
public sealed class FormCallTests : IDisposable
{
    /// <summary>The host only names this address. Nothing connects to it.</summary>
    private const string Public = "192.0.2.1";

    private const string Hocon = "akka-raft { allow-plaintext = on, client.timeout = 60s, listen-before-forming = 1ms }";

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Free(1)[0];

    public enum Use
    {
        Group,
        Discovery,
        Persistence,
        Region,
    }

    public static TheoryData<Use> Uses => [.. Enum.GetValues<Use>()];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(Uses))]
    public async Task Beyond_loopback_a_host_is_live_while_it_waits_and_needs_the_call_only_once(Use use)
    {
        await using (var host = await StartAsync(use, Public))
        {
            var why = $"has no data in {_folder.Path}, and is waiting for an operator";
            await host.PrintsAsync(why);
            Assert.Contains(host.Warnings, line => line.Contains(why));
            Assert.Equal(HealthStatus.Healthy, (await host.HealthAsync("live")).Status);
            var ready = await host.HealthAsync("ready");
            Assert.Equal(HealthStatus.Unhealthy, ready.Status);
            Assert.Contains(why, ready.Words);

            Assert.True(await FormAsync(host, use));

            await AwaitReadyAsync(host);
            Assert.False(await FormAsync(host, use));
        }

        await using var restarted = await StartAsync(use, Public);
        await AwaitReadyAsync(restarted);
    }

    [Theory]
    [MemberData(nameof(Uses))]
    public async Task On_loopback_a_host_forms_by_itself(Use use)
    {
        await using var host = await StartAsync(use, "127.0.0.1");

        await AwaitReadyAsync(host);

        Assert.DoesNotContain(host.Printed, line => line.Contains("operator"));
    }

    [Fact]
    public async Task A_backup_that_a_setting_names_waits_for_the_call_even_if_the_setting_is_removed()
    {
        using var backups = new TemporaryFolder();
        var backup = await BackUpAndLoseTheDiskAsync(backups);
        var why = $"has restored the backup {backup} in {_folder.Path}, and is waiting for an operator";
        await using (var restored = await StartAsync(Use.Group, Public, backup))
        {
            await restored.PrintsAsync(why);
        }

        await using var host = await StartAsync(Use.Group, Public);
        await host.PrintsAsync(why);

        Assert.True(await FormAsync(host, Use.Group));
        Assert.Equal(["ann"], await host.Client.QueryAsync(new ListGuests()));
    }

    [Fact]
    public async Task A_backup_that_code_restores_at_the_start_waits_for_the_call()
    {
        using var backups = new TemporaryFolder();
        var backup = await BackUpAndLoseTheDiskAsync(backups);
        var file = backups.File("node.conf", $$"""
            akka { loggers = [], stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", public-hostname = "{{Public}}", port = {{_port}} }
            akka-raft { server-id = a, members.a = "{{Public}}:{{_port}}", data-directory = {{HoconText.Quote(_folder.Path)}} }
            {{Hocon}}
            """);
        using var system = ActorSystem.Create("app", Raft.CreateSetup(Raft.LoadConfig(file)));
        await Raft.RestoreAsync(system, () => new GuestList(), RaftSettings.Of(system), backup);
        await Raft.WhenStarted(Raft.Start(system, () => new GuestList()));
        var contact = $"akka.tcp://app@{Public}:{_port}";
        using var client = RaftClient.Create(system, contact);

        Assert.Equal(backup, (await client.StatusAsync(contact)).Formation is { NeedsOperator: true } waiting ? waiting.Backup : null);
        Assert.True(await client.FormClusterAsync(contact));
        Assert.Equal(["ann"], await client.QueryAsync(new ListGuests()));
    }

    private static Task AwaitReadyAsync(TestHost host) =>
        Eventually.IsTrueAsync("readiness", async () => (await host.HealthAsync("ready")).Status != HealthStatus.Unhealthy);

    private async Task<string> BackUpAndLoseTheDiskAsync(TemporaryFolder backups)
    {
        var backup = Path.Combine(backups.Path, "guests.backup");
        await using (var host = await StartAsync(Use.Group, "127.0.0.1"))
        {
            await host.Client.ProposeAsync(new Invite("ann"));
            await using var file = File.Create(backup);
            await host.Client.BackupAsync(file, $"akka.tcp://app@127.0.0.1:{_port}");
        }

        Directory.Delete(_folder.Path, recursive: true);
        return backup;
    }

    private async Task<bool> FormAsync(TestHost host, Use use)
    {
        if (use == Use.Region)
        {
            return await RaftRegion.Get(host.System).FormAsync();
        }

        var contact = $"akka.tcp://app@{Public}:{_port}/user/raft{(use == Use.Persistence ? "-persistence" : "")}";
        using var client = RaftClient.Create(host.System, RaftClientSettings.From(host.System.Settings.Config), [contact]);
        return await client.FormClusterAsync(contact);
    }

    private async Task<TestHost> StartAsync(Use use, string advertised, string? backup = null)
    {
        var host = new TestHost(akka => Add(akka, use, advertised, backup), services => services.AddHealthChecks().AddRaft());
        await host.StartAsync();
        return host;
    }

    private void Add(AkkaConfigurationBuilder akka, Use use, string advertised, string? backup)
    {
        akka.AddHocon(Hocon, HoconAddMode.Prepend).WithRemoting("127.0.0.1", _port, advertised);
        switch (use)
        {
            case Use.Group:
                akka.WithRaft<GuestList>(AsOnlyMember);
                break;
            case Use.Discovery:
                akka.WithClustering(new ClusterOptions { Roles = ["raft"], SeedNodes = [$"akka.tcp://app@{advertised}:{_port}"] })
                    .AddHocon("akka-raft { discovery = cluster, server-id = a, members = [a] }", HoconAddMode.Prepend)
                    .WithRaft<GuestList>(raft => raft.UseFileJournal(_folder.Path));
                break;
            case Use.Persistence:
                akka.WithRaftPersistence(AsOnlyMember);
                break;
            case Use.Region:
                akka.WithRaftRegion<GuestList>("guests", HashCodeMessageExtractor.Create(1, _ => null), region =>
                {
                    region.SingleNode = true;
                    region.UseFileJournal(_folder.Path);
                });
                break;
        }

        void AsOnlyMember(RaftServerOptions raft)
        {
            raft.ServerId = "a";
            raft.RestoreFrom = backup;
            raft.AddMembers($"a={advertised}:{_port}").UseFileJournal(_folder.Path);
        }
    }
}
