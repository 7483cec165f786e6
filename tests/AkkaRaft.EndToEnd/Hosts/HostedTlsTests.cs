using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.EndToEnd.Hosts;

/// <summary><c>WithRaftTls</c> in the bank's processes, and in hosts within the test.</summary>
[Trait("Lane", "nightly-network")]
public sealed class HostedTlsTests : IDisposable
{
    private readonly TestAuthority _authority = new("the CA");
    private readonly TestAuthority _otherAuthority = new("another CA");
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Row(3);
    private readonly TestTls _tls;

    public HostedTlsTests() => _tls = new TestTls(_authority);

    public void Dispose()
    {
        _tls.Dispose();
        _authority.Dispose();
        _otherAuthority.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Hosts_refuse_unauthenticated_callers_and_keep_serving_their_clients()
    {
        using var foreign = new TestTls(_otherAuthority, _authority);
        using var first = StartBank(1, _tls);
        using var second = StartBank(2, _tls);
        using (StartBank(3, foreign))
        {
            await first.PrintsAsync($"to ssl.tcp://bank@127.0.0.1:{_port + 2}: it presents a certificate from another CA");
        }

        // After a failed outgoing handshake, Akka.Remote alone would have shut the first host down.
        using var third = StartBank(3, _tls);
        await first.PrintsAsync("Bob has");

        // The foreign host may have used up the lines that the first one logs about another CA, so unauthenticated callers call the third.
        string[] status = ["status", "--contact", $"bank@127.0.0.1:{_port + 2}", "--name", "bank"];
        await IsRefusedAsync("does not speak TLS");
        await IsRefusedAsync("presents no certificate", "--tls-ca", _tls.FileOf("ca.pem"));
        await IsRefusedAsync("presents a certificate from another CA (CN=client", foreign.Options());

        string[] health = ["endpoint", "health", .. status[1..], "--timeout", "60", "--tls-validate-host-name"];
        (await CommandLineRun.RunAsync([.. health, .. _tls.Options()])).AssertSucceeded();
        await using var client = HostWith(akka => akka.WithRemoting("127.0.0.1", 0)
            .WithRaftTls(_tls.FileOf("ca.pem"), WritePfx("client", "secret"), password: "secret", validateHostName: true)
            .WithRaftClient(options => options.ContactPoints.Add($"akka.ssl.tcp://bank@127.0.0.1:{_port}")));
        Assert.Equal(7, await DepositAsync(client, 7));

        // The host's own shutdown is still intact.
        Assert.Equal(0, await first.TerminateAsync());
        Assert.Contains("stopping gracefully", first.Output);

        Task IsRefusedAsync(string why, params string[] options) => Eventually.IsTrueAsync(why, async () =>
        {
            Assert.Equal(1, (await CommandLineRun.RunAsync([.. status, "--timeout", "2", .. options])).ExitCode);
            return third.Output.Contains(why);
        });
    }

    [Fact]
    public async Task A_host_binds_an_address_and_advertises_the_name_in_its_certificate()
    {
        _authority.Issue(_tls.Folder, "node1", host: "bank.example.com");
        using var key = ECDsa.Create();
        key.ImportFromPem(await File.ReadAllTextAsync(_tls.FileOf("node1.key")));
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, iterationCount: 10);
        var locked = _folder.File("locked.key", key.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption));
        await using var host = HostWith(akka => WithBank(akka, "bank.example.com")
            .WithRemoting(hostname: "127.0.0.1", publicHostname: "bank.example.com")
            .WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf("node1.pem"), locked, "secret", validateHostName: true));

        await host.StartAsync();

        var address = ((ExtendedActorSystem)host.System).Provider.DefaultAddress;
        Assert.Equal($"akka.ssl.tcp://bank@bank.example.com:{_port}", address.ToString());
        Assert.True(await host.Client.FormClusterAsync($"{address}/user/raft"));
        Assert.Equal(3, await host.Client.ProposeAsync(new Deposit("cy", 3)));
    }

    [Fact]
    public async Task A_host_with_TLS_runs_on_the_event_loop_after_WithEventLoop()
    {
        await using var server = HostWith(akka => WithBank(akka, "127.0.0.1")
            .WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf("node1.pem"), _tls.FileOf("node1.key"))
            .AddHocon(Config.Empty.WithEventLoop(), HoconAddMode.Prepend));
        await using var client = HostWith(akka => akka.WithRemoting("127.0.0.1", 0)
            .WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf("client.pem"), _tls.FileOf("client.key"))
            .WithRaftClient(options => options.ContactPoints.Add($"akka.ssl.tcp://bank@127.0.0.1:{_port}")));
        await server.StartAsync();

        Assert.Equal(5, await DepositAsync(client, 5));
        Assert.Equal(OperatingSystem.IsLinux(), EventLoopDispatcher.LoopOf(server.System) is not null);
    }

    [Fact]
    public async Task A_client_and_the_program_refuse_a_node_that_their_lists_revoke()
    {
        _tls.WithClientRole();
        await using var server = ServerWithClientRole();
        await server.StartAsync();
        string[] health = ["endpoint", "health", "--contact", $"bank@127.0.0.1:{_port}", "--tls-crl", _tls.FileOf("crl.pem")];
        (await CommandLineRun.RunAsync([.. health, "--timeout", "60", .. _tls.Options()])).AssertSucceeded();

        _authority.Revoke(await File.ReadAllTextAsync(_tls.FileOf("node1.pem")));
        _tls.WriteCrl();

        var refused = await CommandLineRun.RunAsync([.. health, .. _tls.Options()]);
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("revoked", refused.Output + refused.Error);
        await using var client = ClientWith(TestTls.App, crlFile: _tls.FileOf("crl.pem"));
        await client.StartAsync();
        Assert.Equal(HealthStatus.Unhealthy, (await client.HealthAsync("ready")).Status);
        await client.PrintsAsync("revoked");

        // Only members can call a process with a client's certificate, so it needs no guards.
        Exposure.Of(client.System).Check();
        Assert.DoesNotContain(client.Printed, line => line.Contains("Call WithRaftGuards"));
    }

    [Fact]
    public async Task A_client_that_cannot_change_its_role_says_so_and_is_degraded()
    {
        _tls.WithClientRole();
        await using var server = ServerWithClientRole();
        await using var client = ClientWith("client", crlFile: "");
        await server.StartAsync();
        Assert.Equal(1, await DepositAsync(client, 1));

        _tls.ClientAuthority!.Issue(_tls.Folder, "client");

        await client.PrintsAsync("restart this process to change its role");
        await Eventually.IsTrueAsync("the check", async () => (await client.HealthAsync("ready")).Status == HealthStatus.Degraded);
    }

    [Theory]
    [InlineData("wrong", "", "node1.pfx', but it is not a PFX file, or the password is wrong")]
    [InlineData("secret", "enable-ssl = off", "enable-ssl is 'off', but WithRaftTls needs it to be on")]
    [InlineData("secret", "public-hostname = other.example.com", "is valid for 127.0.0.1, not for other.example.com")]
    public async Task TLS_that_cannot_work_keeps_the_host_from_starting(string password, string setting, string words)
    {
        await using var host = HostWith(akka => WithBank(akka, setting.Contains("other") ? "other.example.com" : "127.0.0.1")
            .WithRemoting("127.0.0.1")
            .WithRaftTls(_tls.FileOf("ca.pem"), WritePfx("node1", "secret"), password: password, validateHostName: true)
            .AddHocon($"akka.remote.dot-netty.tcp {{ {setting} }}", HoconAddMode.Append));

        var refusal = await Assert.ThrowsAsync<RaftStartException>(() => host.StartAsync());

        Assert.Contains(words, refusal.Message);
    }

    private static TestHost HostWith(Action<AkkaConfigurationBuilder> configure) =>
        new(akka => configure(akka.AddHocon("akka-raft.client.timeout = 60s", HoconAddMode.Prepend)), name: "bank");

    private static async Task<decimal> DepositAsync(TestHost host, decimal amount)
    {
        await host.StartAsync();
        return await host.Client.ProposeAsync(new Deposit("cy", amount));
    }

    private TestHost ServerWithClientRole() => HostWith(akka => WithBank(akka, "127.0.0.1").WithRaftTls(
        _tls.FileOf("ca.pem"), _tls.FileOf("node1.pem"), _tls.FileOf("node1.key"), clientCaFile: _tls.FileOf("client-ca.pem")));

    private TestHost ClientWith(string certificate, string crlFile) => new(
        akka => akka.WithRemoting("127.0.0.1", 0)
            .AddHocon("akka-raft.client.timeout = 60s", HoconAddMode.Prepend)
            .WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf($"{certificate}.pem"), _tls.FileOf($"{certificate}.key"), crlFile: crlFile)
            .WithRaftClient(options => options.ContactPoints.Add($"akka.ssl.tcp://bank@127.0.0.1:{_port}")),
        services => services.AddHealthChecks().AddRaft());

    private AkkaConfigurationBuilder WithBank(AkkaConfigurationBuilder akka, string host) => akka.WithRaft(_ => new Bank(), raft =>
    {
        raft.ServerId = "node1";
        raft.AddMembers($"node1={host}:{_port}").UseSqlite(Path.Combine(_folder.Path, "data"));
    });

    private string WritePfx(string name, string password)
    {
        using var certificate = X509Certificate2.CreateFromPemFile(_tls.FileOf($"{name}.pem"), _tls.FileOf($"{name}.key"));
        File.WriteAllBytes(_tls.FileOf($"{name}.pfx"), certificate.Export(X509ContentType.Pkcs12, password));
        return _tls.FileOf($"{name}.pfx");
    }

    private RunningProgram StartBank(int node, TestTls tls) => new(
        _folder.Path, ["dotnet", ReadmeProgram.SampleAssembly("Bank"), $"--node={node}", $"--port={_port}", $"--tls={tls.Folder}"]);
}
