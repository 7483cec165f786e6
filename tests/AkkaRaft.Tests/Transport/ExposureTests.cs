using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Transport.DotNetty;
using AkkaRaft.Hosting;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Transport;

/// <summary>A host with the store. It is bound to loopback, but some tests let it advertise an address of another machine.</summary>
[Trait("Lane", "ci")]
public sealed class ExposureTests : IDisposable
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Public = "192.0.2.1";

    private readonly TemporaryFolder _folder = new();
    private readonly TestAuthority _authority = new("members");
    private readonly TestTls _tls;
    private readonly int _port = Ports.Free(1)[0];

    public ExposureTests() => _tls = new TestTls(_authority);

    [Theory]
    [InlineData("ssl.require-mutual-authentication", "off")]
    [InlineData("ssl.suppress-validation", "on")]
    public async Task TLS_that_asks_for_no_valid_certificate_needs_consent_on_a_public_address(string key, string value)
    {
        await using var host = Create(Public, akka => WithTls(akka).AddHocon($"{Tcp}.{key} = {value}", HoconAddMode.Prepend));

        var refusal = await Assert.ThrowsAsync<RaftStartException>(host.StartAsync);

        Assert.Contains($"{Tcp}.{key}", refusal.Message);
        Assert.Contains("RaftServerOptions.AllowPlaintext = true", refusal.Message);
    }

    [Fact]
    public async Task Akkas_own_setup_without_client_certificates_needs_the_same_consent()
    {
        using var certificate = _tls.Certificate("node1");
        var setup = new DotNettySslSetup(certificate, suppressValidation: false, requireMutualAuthentication: false);
        await using var host = Create(Public, akka => akka.AddSetup(setup).AddHocon($"{Tcp}.enable-ssl = on", HoconAddMode.Prepend));

        var refusal = await Assert.ThrowsAsync<RaftStartException>(host.StartAsync);

        Assert.Contains(nameof(DotNettySslSetup), refusal.Message);
    }

    [Fact]
    public async Task With_consent_an_open_port_is_a_problem_in_the_status()
    {
        await using var host = Create(Public, akka => akka.AddHocon("akka-raft.allow-plaintext = on", HoconAddMode.Prepend));

        await host.StartAsync();

        var problem = Assert.Single((await host.StatusAsync()).Problems);
        Assert.Equal(new(ProblemKind.Exposed, $"Akka.Remote at 127.0.0.1:{_port} lets in anyone who can reach it. Turn TLS on"), problem);
    }

    [Fact]
    public async Task A_host_with_TLS_but_without_the_guards_is_warned()
    {
        await using var host = Create(Public, akka => WithTls(akka));

        await host.StartAsync();

        await host.PrintsAsync("This system uses TLS, but any caller of its Akka.Remote port can select and stop any actor");
        await host.PrintsAsync($"Who can get in: Akka.Remote at 127.0.0.1:{_port}: callers with a trusted certificate");
        Assert.Empty((await host.StatusAsync()).Problems);
    }

    [Fact]
    public async Task A_host_that_keeps_JSON_is_warned_of_that_alone_once_it_has_users()
    {
        const string json = "akka.actor.serializers.json = \"Akka.Serialization.NewtonSoftJsonSerializer, Akka\"";
        await using var host = Create("127.0.0.1", akka => akka.WithRaftGuards().AddHocon(json, HoconAddMode.Append));
        await host.StartAsync();
        var store = new KeyValueClient(host.Client);
        await store.ProposeAsync(new AddUser { Name = "root", Password = await Passwords.HashAsync("secret", default) }, default);
        await store.ProposeAsync(new AuthUserGrantRoleRequest { User = "root", Role = "root" }, default);
        Assert.DoesNotContain(host.Warnings, line => line.Contains("WithRaftGuards"));

        await store.ProposeAsync(new EnableAuth { Secret = "shared" }, default);

        await host.PrintsAsync("This system has users, but any caller of its Akka.Remote port can choose a type to create");
    }

    [Fact]
    public async Task A_list_that_hides_the_paths_of_the_guards_stops_the_start()
    {
        const string own = "akka.remote.trusted-selection-paths = [\"/user/orders\"]";
        await using var host = Create("127.0.0.1", akka => akka.WithRaftGuards().AddHocon(own, HoconAddMode.Prepend));

        var refusal = await Assert.ThrowsAsync<RaftStartException>(host.StartAsync);

        Assert.Contains("pass your own paths to WithRaftGuards", refusal.Message);
    }

    [Fact]
    public async Task A_host_with_the_guards_can_be_selected_at_its_own_paths_and_at_no_others()
    {
        await using var host = Create("127.0.0.1", akka => akka.WithRaftGuards("/user/orders"));
        await host.StartAsync();

        await AssertOnlyOrdersAnswersAsync(host.System);
    }

    [Fact]
    public async Task The_guards_work_without_Akka_Hosting()
    {
        await using var hosts = new TestHosts();

        await AssertOnlyOrdersAnswersAsync(hosts.StartSystem(Remoting(_port).WithRaftGuards("/user/orders")));
    }

    [Fact]
    public async Task A_version_of_Akka_that_reads_selections_without_the_guard_is_reported()
    {
        await using var hosts = new TestHosts();
        var renamed = ConfigurationFactory.ParseString(
            """
            akka.actor.serializers.renamed = "Akka.Remote.Serialization.MessageContainerSerializer, Akka.Remote"
            akka.actor.serialization-bindings { "Akka.Actor.ActorSelectionMessage, Akka" = renamed }
            """);
        var guarded = Remoting(port: 0).WithRaftGuards();

        Assert.Empty(RemoteGuards.MissingIn(hosts.StartSystem(guarded)));
        Assert.Contains("remote watcher", Assert.Single(RemoteGuards.MissingIn(hosts.StartSystem(renamed.WithFallback(guarded)))));
    }

    public void Dispose()
    {
        _tls.Dispose();
        _authority.Dispose();
        _folder.Dispose();
    }

    private static Config Remoting(int port) => ConfigurationFactory.ParseString(
        $"akka.actor.provider = remote, akka.loglevel = OFF, {Tcp} {{ hostname = \"127.0.0.1\", port = {port} }}");

    private async Task AssertOnlyOrdersAnswersAsync(ActorSystem guarded)
    {
        guarded.ActorOf(Props.Empty, "orders");
        guarded.ActorOf(Props.Empty, "payments");
        await using var hosts = new TestHosts();
        var caller = hosts.StartSystem(Remoting(port: 0));

        // Two later round trips leave enough time for an answer about payments.
        var payments = Identify("payments");
        Assert.NotNull((await Identify("orders")).Subject);
        Assert.NotNull((await Identify("orders")).Subject);
        Assert.False(payments.IsCompleted);

        Task<ActorIdentity> Identify(string name) => caller.ActorSelection($"akka.tcp://app@127.0.0.1:{_port}/user/{name}")
            .Ask<ActorIdentity>(new Identify(null), Eventually.Timeout);
    }

    private AkkaConfigurationBuilder WithTls(AkkaConfigurationBuilder akka) =>
        akka.WithRaftTls(_tls.FileOf("ca.pem"), _tls.FileOf("node1.pem"), _tls.FileOf("node1.key"));

    private TestHost Create(string advertised, Action<AkkaConfigurationBuilder> configure) => new(akka =>
    {
        var common = $"{Tcp} {{ hostname = \"127.0.0.1\", public-hostname = \"{advertised}\" }}\nakka-raft.client.timeout = 60s";
        akka.AddHocon(common, HoconAddMode.Prepend).WithRaft<KeyValueStore>(raft =>
        {
            raft.ServerId = "node1";
            raft.AddMembers($"node1={advertised}:{_port}").UseFileJournal(_folder.Path);
        });
        configure(akka);
    });
}
