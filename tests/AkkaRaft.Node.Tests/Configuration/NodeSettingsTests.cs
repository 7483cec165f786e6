using AkkaRaft.Data;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Configuration;

/// <summary>Invalid values for the program's own keys, under <c>akkaraft</c>.</summary>
public sealed class NodeSettingsTests
{
    [Theory]
    [InlineData("akka-raft.data-directory=", "akka-raft.data-directory is empty", "the path of a folder is expected")]
    [InlineData("akka-raft.data-directry=data", "akka-raft.data-directry is not a setting", "akka-raft.data-directory")]
    [InlineData("akkaraft.event-loop=perhaps", "akkaraft.event-loop is 'perhaps'", "on or off is expected")]
    [InlineData("akkaraft.event-lop=off", "akkaraft.event-lop is not a setting", "akkaraft.event-loop")]
    [InlineData("akkaraft.http=on", "akkaraft.http is 'on'", "a section with port, hostname is expected")]
    [InlineData("akkaraft.http.prt=8080", "akkaraft.http.prt is not a setting", "port, hostname")]
    [InlineData("akkaraft.http.port=many", "akkaraft.http.port is 'many'", "a port from 1 to 65535")]
    [InlineData("akkaraft.http.port=65536", "akkaraft.http.port is '65536'", "a port from 1 to 65535")]
    [InlineData("akkaraft.otlp.endpoint=collector", "akkaraft.otlp.endpoint is 'collector'", "\"http://127.0.0.1:4317\"")]
    [InlineData("akkaraft.otlp.endpont=x", "akkaraft.otlp.endpont is not a setting", "endpoint")]
    [InlineData("akkaraft.htp.port=1", "akkaraft.htp is not a setting", "akkaraft.http")]
    [InlineData("akka-raft.tls=ca.pem", "akka-raft.tls is 'ca.pem'", "a section with ca, client-ca, crl, certificate, key, validate-host-name")]
    [InlineData("akka-raft.tls.certficate=a.pem", "akka-raft.tls.certficate is not a setting", "certificate")]
    [InlineData("akka-raft.tls.ca=ca.pem", "akka.remote.dot-netty.tcp.enable-ssl is off", "it must be on")]
    [InlineData("akka-raft.discovery=cluster", "akka-raft.discovery is 'cluster'", "static is expected")]
    [InlineData("akka-raft.max-command-size=16B", "akka-raft.max-command-size is '16B'", "a size from 1KiB to 2147483647B")]
    [InlineData("akka.persistence.journal.sql.connection-string=Data Source=:memory:", "string is 'Data Source=:memory:'", "a file")]
    public void An_invalid_value_is_refused_with_the_key_the_value_and_what_is_expected(
        string setting, string found, string expected)
    {
        var message = Assert.Throws<RaftConfigurationException>(() => NodeSettings.Load(File(setting))).Message;

        Assert.Contains(found, message);
        Assert.Contains(expected, message);
    }

    [Theory]
    [InlineData("akkaraft.event-loop=on", true)]
    [InlineData("akkaraft.event-loop=off", false)]
    [InlineData("akka-raft.event-loop=on", true)]
    [InlineData("akka-raft.event-loop=off", false)]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl=on", true)]
    public void A_node_on_Linux_has_an_event_loop_unless_it_is_disabled(string setting, bool onLinux)
    {
        var expected = onLinux && OperatingSystem.IsLinux();
        var config = NodeRemoting.AddTo(File(setting).Config);

        Assert.Equal(expected, config.HasPath("akka.remote.dot-netty.tcp.transport-class"));
        Assert.False(config.HasPath("akka-raft.state-machine-dispatcher"));
    }

    [Fact]
    public void The_two_keys_of_the_event_loop_must_agree()
    {
        NodeSettings.Load(File("akkaraft.event-loop=off", "akka-raft.event-loop=off"));

        var refusal = Assert.Throws<RaftConfigurationException>(
            () => NodeSettings.Load(File("akkaraft.event-loop=off", "akka-raft.event-loop=on")));

        Assert.Contains("akka-raft.event-loop says otherwise", refusal.Message);
    }

    [Fact]
    public void A_node_gets_the_same_settings_for_SQL_as_a_host()
    {
        var ofHost = RaftJournal.SqlDefaults.GetConfig(RaftJournal.SqlPlugin);
        var ofNode = NodeSettings.Load(File()).Config.GetConfig(NodeJournal.SqlPlugin);
        string[] keys = ["replay-filter.mode", "read-isolation-level", "use-clone-connection", "circuit-breaker.reset-timeout"];

        Assert.All(keys, key => Assert.Equal(ofHost.GetString(key), ofNode.GetString(key)));
        Assert.Equal(NodeJournal.SqlPlugin, ofNode.GetString("plugin-id"));
    }

    [Fact]
    public void A_node_serves_HTTP_on_loopback_unless_it_is_given_an_address()
    {
        Assert.Null(HttpSettings.In(File("akkaraft.http.hostname=::1").Config));
        Assert.Null(HttpSettings.In(File("akkaraft.http.port=0").Config));
        Assert.Equal("127.0.0.1", HttpSettings.In(File("akkaraft.http.port=8080").Config)!.Address.ToString());
        var ofPod = HttpSettings.In(File("akkaraft.http.port=8080", "akkaraft.http.hostname=10.1.2.3").Config);
        Assert.Equal("10.1.2.3", ofPod!.Address.ToString());
        var message = Assert.Throws<RaftConfigurationException>(
            () => NodeSettings.Load(File("akkaraft.http.port=8080", "akkaraft.http.hostname=node1"))).Message;
        Assert.Contains("akkaraft.http.hostname is 'node1', but an IP address is expected", message);
    }

    [Theory]
    [InlineData("segment-size=1KiB", "file-journal.segment-size is 1KiB", "a size from 64 KiB to 1 GiB is expected")]
    [InlineData("segment-size=256MiB", "file-journal.segment-size is 256MiB", "at most akka-raft.min-free-disk (65536 KiB) is expected")]
    [InlineData("segment-size=many", "file-journal.segment-size is many", "a size from 64 KiB to 1 GiB is expected")]
    [InlineData("segmentsize=1MiB", "file-journal.segmentsize is not a setting", "akka.persistence.journal.file-journal.segment-size")]
    [InlineData("directry=elsewhere", "file-journal.directry is not a setting", "akka.persistence.journal.file-journal.directory")]
    public void A_setting_of_the_file_journal_that_cannot_work_is_refused_in_the_same_way(string setting, string found, string expected)
    {
        string[] settings = ["akka-raft.server-id=node1", $"akka.persistence.journal.file-journal.{setting}"];
        var file = NodeConfiguration.Load(Path.Combine(ClusterFiles.HoconFolder, "file-journal.conf"), settings);

        var message = Assert.Throws<RaftConfigurationException>(() => NodeSettings.Load(file)).Message;

        Assert.Contains(found, message);
        Assert.Contains(expected, message);
        Assert.Contains("--set", message);
    }

    [Fact]
    public void A_file_may_define_keys_of_its_own()
    {
        using var folder = new TemporaryFolder();
        var file = folder.File("node.conf", "include \"node1.conf\"\nakkaraft { postgres = \"Host=db\", ttl = 5s }");

        Assert.Equal("5s", NodeSettings.Load(NodeConfiguration.Load(file)).Config.GetString("akkaraft.ttl"));
    }

    /// <summary>Akka's hook would end the actor system during the start, and stop the server while the etcd API still needs it.</summary>
    [Fact]
    public void Akka_leaves_the_signals_to_the_program() =>
        Assert.False(NodeSettings.Load(File()).ForSetup.GetBoolean("akka.coordinated-shutdown.run-by-clr-shutdown-hook", @default: true));

    private static NodeConfiguration File(params string[] settings) =>
        NodeConfiguration.Load(Path.Combine(ClusterFiles.HoconFolder, "node1.conf"), settings);
}
