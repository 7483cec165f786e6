using System.Text;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Configuration;

/// <summary>A file as people type and save it gives the same settings as a clean one, or an error with the cause.</summary>
public sealed class TypedFilesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("a\n{\n  x = 5 s\n}\nb = [1, 2]")]
    [InlineData("a = # Why.\n{ x = 5 s }\nb =\n[1, 2]")]
    [InlineData("{ a.x = 5 s, b = [1, 2] }")]
    [InlineData("a { x = 5 s },\nb = [1, 2],")]
    [InlineData("a.x = 5 s\n, b = [1\n, 2]")]
    [InlineData("""{ "a": { "x": "5 s" }, "b": [1, 2] }""")]
    [InlineData("a.x = 5\u00a0s\nb\u00a0=\u00a0[1, 2]")]
    [InlineData("\ufeffa.x = 5 s\r\n\ufeffb = [1, 2]\r\n")]
    [InlineData("\ufeffa.x = 5 s # The last line has no break.\ufeffb = [1, 2]")]
    public void Another_way_to_write_a_file_gives_the_same_values_and_takes_overrides(string text)
    {
        var config = Raft.LoadConfig(_folder.File("node.conf", text), "c=3");

        Assert.Equal(TimeSpan.FromSeconds(5), config.GetTimeSpan("a.x"));
        Assert.Equal([1, 2], config.GetIntList("b"));
        Assert.Equal(3, config.GetInt("c"));
    }

    [Fact]
    public void Braces_around_an_included_file_do_not_end_the_file_that_includes_it()
    {
        _folder.File("cluster.conf", "{ a = 1, b = 1 }");

        var config = Raft.LoadConfig(_folder.File("node.conf", "{\ninclude \"cluster.conf\"\nb = 2\n}"));

        Assert.Equal((1, 2), (config.GetInt("a"), config.GetInt("b")));
    }

    [Theory]
    [InlineData("include required(\"cluster.conf\")", "include required(…)")]
    [InlineData("a = [1] [2]", "joining objects or lists is not supported")]
    [InlineData("e.x = 1, f.y = 2, a = ${e} ${f}", "joining objects or lists is not supported")]
    [InlineData("e = [1], a = x${e}", "joining objects or lists is not supported")]
    [InlineData("/* Why. */", "A comment begins with # or //")]
    [InlineData("my key = 1", "Put a key with spaces in quotes")]
    [InlineData("a = 127.0.0.1:5001", "Put the value in quotes")]
    [InlineData("a = 'data'", "only straight double quotes")]
    [InlineData("a = “data”", "only straight double quotes")]
    [InlineData("akka-raft\u200b.join = on", "the invisible character U+200B")]
    [InlineData("a = \"\"\"say \"hi\"\"\"\"\nb = \"2\"", "cannot end with a quote")]
    [InlineData("\"\"\"a\"\"\" = 1", "a key in triple quotes")]
    [InlineData("a = \" secret\"", "Akka would drop the white space")]
    [InlineData("b = 1, a = ${b}\"secret \"", "Akka would drop the white space")]
    [InlineData("a = [\"secret \"]", "Akka would drop the white space")]
    [InlineData("a = \"null\"", "Akka would read the text null as no value")]
    public void A_form_that_Akka_would_misread_is_named(string text, string cause)
    {
        var file = _folder.File("node.conf", text);

        var refusal = Assert.Throws<RaftConfigurationException>(() => Raft.LoadConfig(file)).Message;

        Assert.StartsWith($"{file}, line 1, column ", refusal);
        Assert.Contains(cause, refusal);
        Assert.DoesNotContain("secret", refusal);
    }

    [Theory]
    [InlineData("\"two  words\"", "two  words")]
    [InlineData("\"one \"\"two\"", "one two")]
    [InlineData("O'Brien", "O'Brien")]
    [InlineData("\"“nullable”\"", "“nullable”")]
    [InlineData("\"\"\"\n  SELECT 1\n\"\"\"", "SELECT 1")]
    [InlineData("null", null)]
    public void A_value_that_only_looks_like_such_a_form_is_read(string written, string? value) =>
        Assert.Equal(value, Raft.LoadConfig(_folder.File("node.conf", $"a = {written}")).GetString("a"));

    [Fact]
    public void The_refusal_of_an_override_omits_its_value()
    {
        var file = _folder.File("node.conf", "");

        var refusal = Assert.Throws<RaftConfigurationException>(() => Raft.LoadConfig(file, "password=\"secret \""));

        Assert.StartsWith("the override password, ", refusal.Message);
        Assert.DoesNotContain("secret", refusal.Message);
    }

    [Fact]
    public void Windows_1252_is_refused_in_a_path_and_harmless_in_a_comment()
    {
        var file = Path.Combine(_folder.Path, "node.conf");
        File.WriteAllText(file, "# Café\na = data", Encoding.Latin1);
        Assert.Equal("data", Raft.LoadConfig(file).GetString("a"));

        File.WriteAllText(file, "# Café\na = \"café\"", Encoding.Latin1);

        Assert.Equal(
            $"{file}, line 2, column 5: this text is not valid UTF-8. Save the file as UTF-8",
            Assert.Throws<RaftConfigurationException>(() => Raft.LoadConfig(file)).Message);
    }

    [Theory]
    [InlineData("yes", true)]
    [InlineData("no", false)]
    [InlineData("true", true)]
    [InlineData("off", false)]
    public void A_switch_takes_all_words_of_HOCON(string word, bool isOn) =>
        Assert.Equal(isOn, Load($"akka-raft.join = {word}").Server.Join);

    [Theory]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl = no", "enable-ssl is 'no', but on or off is expected")]
    [InlineData("akka-raft.backup-interval = 3600", "backup-interval is '3600', but a duration")]
    [InlineData("akka-raft.backup-interval = \"1,5\"", "backup-interval is '1,5', but a duration")]
    [InlineData("akka-raft.snapshot-size = -16777215T", "snapshot-size is '-16777215T'")]
    [InlineData("akka-raft.backup-directory = [backups]", "backup-directory is [backups], but a string is expected")]
    [InlineData("akka-raft.data-directory = [d]", "data-directory is [d], but a string is expected")]
    [InlineData("akka-raft.tls.crl = [crl.pem]", "tls.crl is [crl.pem], but a string is expected")]
    [InlineData("akkaraft.etcd.trusted-ca-file { path = ca.crt }", "but a string is expected")]
    [InlineData("akka.persistence.journal.sql.connection-string = [a]", "but a string is expected")]
    [InlineData("Akka.loglevel = DEBUG", "Akka.loglevel is not a setting")]
    [InlineData("data-directory = d", "Write akka-raft.data-directory instead")]
    [InlineData("raft.join = on", "Write akka-raft.join instead")]
    [InlineData("etcd.port = 2379", "Write akkaraft.etcd.port instead")]
    [InlineData("akka.persistence.journal.sql.connection-string = \"Data Source=a;b/raft.db;Cache=Private\"", "single quotes")]
    public void A_setting_that_would_be_misread_or_ignored_is_refused(string setting, string cause) =>
        Assert.Contains(cause, Assert.Throws<RaftConfigurationException>(() => Load(setting)).Message);

    [Theory]
    [InlineData("data-directory=d", "Write akka-raft.data-directory instead")]
    [InlineData("tls.ca=ca.crt", "Write akka-raft.tls.ca instead")]
    [InlineData("akka-raft.data-directory='d'", "only straight double quotes")]
    [InlineData("port=4052", "port is not a setting")]
    [InlineData("akkaraft.postgres=Host=db1", "no substitution in the file uses this one")]
    public void An_override_that_nothing_reads_is_refused(string setting, string cause) =>
        Assert.Contains(cause, Assert.Throws<RaftConfigurationException>(() => Load("", setting)).Message);

    [Fact]
    public void A_key_outside_of_our_sections_is_read_if_a_substitution_or_a_value_uses_it()
    {
        const string text = """
            akka-raft { priority = ${priority}, state-machine-dispatcher = own }
            unused = 1
            """;

        var server = Load(text, "priority=2", "own.type=PinnedDispatcher").Server;

        Assert.Equal((2, "own"), (server.Protocol.Priority, server.StateMachineDispatcher));
    }

    [Fact]
    public void A_plain_node_refuses_our_key_as_a_bare_override_and_leaves_other_keys_to_the_application()
    {
        var file = _folder.File("node.conf", "members = [ann]");

        Assert.Equal("5000", Raft.LoadConfig(file, "port=5000").GetString("port"));
        Assert.EndsWith(
            "Write akka-raft.data-directory instead.",
            Assert.Throws<RaftConfigurationException>(() => Raft.LoadConfig(file, "data-directory=d")).Message);
    }

    private NodeSettings Load(string text, params string[] overrides) =>
        NodeSettings.Load(NodeConfiguration.Load(_folder.File("node.conf", $"include \"node1.conf\"\n{text}"), overrides));
}
