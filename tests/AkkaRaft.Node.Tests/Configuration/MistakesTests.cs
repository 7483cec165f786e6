using Akka.Configuration.Hocon;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Configuration;

/// <summary>A mistake in a node's files is the user's to correct, so the error says where it is.</summary>
public sealed class MistakesTests : IDisposable
{
    private const string OwnMembers = """
        include "node1.conf"
        akka-raft.members {
          a = "127.0.0.1:5001"
          "b.example" = "127.0.0.1:5002"
        }
        """;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>Akka.NET 1.5.75 keeps an object when a substitution is assigned over it (compare akka.net #2950).</summary>
    [Theory]
    [InlineData("""my.members = [{ id = node1, address = "127.0.0.1:4051" }]""")]
    [InlineData("""my.members { node1 = "127.0.0.1:4051" }""")]
    [InlineData("""my.members = ${my.list}, my.list = [{ id = node1, address = "127.0.0.1:4051" }]""")]
    public void Members_from_a_substitution_replace_those_of_an_included_file(string own)
    {
        var node = _folder.File("node.conf", $"include \"node1.conf\"\n{own}\nakka-raft.members = ${{my.members}} # A comment.");

        Assert.Equal("node1", Assert.Single(NodeSettings.Load(NodeConfiguration.Load(node)).Server.Members).Id.Value);
    }

    [Theory]
    [InlineData("""akka-raft.members = [{ id = node1, address = "no address" }]""")]
    [InlineData("""my.members = [{ id = node1, address = "no address" }]""" + "\nakka-raft.members = ${my.members} # A comment.")]
    [InlineData("""my.members { node1 = "no address" }""" + "\nakka-raft.members = ${my.members}")]
    [InlineData("""akka-raft.members = [{ id = node1, address = "127.0.0.1:4051" }, { id = b, address = "no address" }]""")]
    [InlineData("""akka-raft.members = "no address" """)]
    public void The_refusal_of_members_does_not_quote_those_of_an_included_file_that_they_replace(string own)
    {
        var node = _folder.File("node.conf", $"include \"node1.conf\"\n{own}");

        var refusal = Assert.Throws<RaftConfigurationException>(() => NodeSettings.Load(NodeConfiguration.Load(node)));

        Assert.Contains("no address", refusal.Message.Split(", but ")[0]);
        Assert.DoesNotContain("node2", refusal.Message);
    }

    /// <summary>Akka.NET 1.5.75 would ignore the substitution in both cases.</summary>
    [Theory]
    [InlineData("mine.crl = a\ntls.ca = b\ntls = ${mine}")]
    [InlineData("mine.crl = a\ntls = ${mine}\ntls.ca = b")]
    public void A_substitution_that_would_have_to_be_merged_is_refused(string text) =>
        Assert.Contains("tls is set to ${mine}, and tls.ca is set at", RefusalOf(text));

    [Fact]
    public void A_key_with_too_many_parts_is_refused() =>
        Assert.Contains("at most 32 parts", RefusalOf($"{string.Join('.', Enumerable.Repeat('a', 33))} = 1"));

    [Fact]
    public void A_long_chain_of_substitutions_is_refused() => Assert.Contains(
        "k1 depends on itself, or on too many",
        RefusalOf(string.Join('\n', Enumerable.Range(1, 40).Select(i => $"k{i} = ${{k{i + 1}}}").Append("k41 = end"))));

    [Fact]
    public void A_value_that_is_made_of_thousands_of_substitutions_is_refused()
    {
        var fifty = string.Concat(Enumerable.Repeat("${KEY}", 50));

        Assert.Contains("a depends on", RefusalOf($"a = ${{b}}\nb = {fifty.Replace("KEY", "c")}\nc = {fifty.Replace("KEY", "d")}\nd = x"));
    }

    [Fact]
    public void Too_many_includes_are_refused()
    {
        _folder.File("empty.conf", "");

        Assert.Contains("more than 100 files", RefusalOf(string.Concat(Enumerable.Repeat("include \"empty.conf\"\n", 101))));
    }

    [Fact]
    public void A_reserved_character_needs_quotes() => Assert.Contains("Put the value in quotes", RefusalOf("contact = app@host"));

    [Theory]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl = maybe", "enable-ssl is 'maybe', but on or off is expected")]
    [InlineData("akkaraft.tls.crl = crl.pem", "It is in the wrong section. Write akka-raft.tls instead.")]
    [InlineData("akka.persistence.journal.sql.default.journal.table-name = events", "journal.table-name is 'events', but AkkaRaft sets up")]
    public async Task A_wrong_setting_in_an_included_file_exits_with_2_and_names_that_file_and_line(string setting, string expected)
    {
        var included = _folder.File("included.conf", $"# A comment.\n{setting}");
        var node = _folder.File("node.conf", "include \"node1.conf\"\ninclude \"included.conf\"");
        var errors = new StringWriter();

        var exitCode = await CommandLine.RunAsync(["node", "--config", node], errors);

        Assert.Equal(2, exitCode);
        Assert.StartsWith($"akkaraft: {included}, line 2, column 1: ", errors.ToString());
        Assert.Contains(expected, errors.ToString());
    }

    [Theory]
    [InlineData("akka.loglevel = WARN", "WARN")]
    [InlineData("akka.remote.dot-netty.tcp.connection-timeout = 3x", "3x")]
    [InlineData("akka.loggers = [\"My.Logger, My\"]", "My.Logger, My")]
    public async Task A_mistake_that_only_Akka_checks_exits_with_2_and_gives_its_reason(string setting, string expected)
    {
        var node = _folder.File("node.conf", $"include \"node1.conf\"\n{setting}");
        var errors = new StringWriter();

        var exitCode = await CommandLine.RunAsync(["node", "--config", node], errors);

        Assert.Equal(2, exitCode);
        Assert.StartsWith($"akkaraft: {node}: Akka cannot start with these settings: ", errors.ToString());
        Assert.Contains(expected, errors.ToString());
    }

    [Theory]
    [InlineData("""akka-raft.data-directory = "C:\data" """)]
    [InlineData("""akka-raft.data-directory = "C:\temp\raft" """)]
    [InlineData("""akka-raft.data-directory = "C:\users" """)]
    [InlineData("""akka-raft.data-directory = "C:\\data\" """)]
    [InlineData("""akka-raft.data-directory = C:\data""")]
    [InlineData("""akka-raft.data-directory = "\\server\share" """)]
    [InlineData("""akka-raft.data-directory = "data\node1" """)]
    [InlineData("""akka-raft.tls { key = "tls\node1.key" }""")]
    [InlineData("""my.database = "Data Source=D:\raft.db" """)]
    [InlineData("""include "parts\timing.conf" """)]
    [InlineData("""include "D:\cluster.conf" """)]
    public void A_Windows_path_with_single_backslashes_is_refused_with_its_place_and_advice(string setting)
    {
        var node = _folder.File("node.conf", $"a = 1\n{setting}");

        var refusal = Assert.Throws<RaftConfigurationException>(() => NodeConfiguration.Load(node)).Message;

        Assert.StartsWith($"{node}, line 2, column ", refusal);
        Assert.Contains("write / instead", refusal);
    }

    [Theory]
    [InlineData("\"C:/temp/raft\"", "C:/temp/raft")]
    [InlineData("\"C:\\\\temp\\\\raft\"", @"C:\temp\raft")]
    [InlineData("\"\"\"C:\\temp\\raft\"\"\"", @"C:\temp\raft")]
    public void A_Windows_path_can_have_slashes_or_double_backslashes_or_triple_quotes(string written, string path)
    {
        var file = NodeConfiguration.Load(_folder.File("node.conf", $"akka-raft.data-directory = {written}"));

        Assert.Equal(path, file.Config.GetString("akka-raft.data-directory"));
    }

    [Fact]
    public void An_include_finds_a_file_whose_path_has_backslashes()
    {
        // On Windows these are two folders, and elsewhere one with a backslash in its name.
        var included = Path.Combine(Directory.CreateDirectory(Path.Combine(_folder.Path, @"my\raft")).FullName, "included.conf");
        File.WriteAllText(included, "a = 1");

        var file = NodeConfiguration.Load(_folder.File("node.conf", $"include {HoconText.Quote(included)}"));

        Assert.Equal($"{included}, line 1, column 1", file.PlaceOf("a"));
    }

    [Fact]
    public void A_key_that_a_later_include_overrides_is_found_in_that_include()
    {
        var included = _folder.File("included.conf", "a = 2\nb = 2");
        var node = _folder.File("node.conf", "a = 1\ninclude \"included.conf\"\nb = 3");

        var file = NodeConfiguration.Load(node);

        Assert.Equal($"{included}, line 1, column 1", file.PlaceOf("a"));
        Assert.Equal($"{node}, line 3, column 1", file.PlaceOf("b"));
    }

    [Fact]
    public void The_advice_for_an_optional_substitution_works_as_printed()
    {
        var node = _folder.File("node.conf", "a.folder = data\na.folder = ${?HOME}");

        var refusal = Assert.Throws<RaftConfigurationException>(() => NodeConfiguration.Load(node)).Message;

        Assert.EndsWith("remove this setting and pass --set a.folder=VALUE", refusal);
        Assert.DoesNotContain("${HOME}", refusal);
        var corrected = NodeConfiguration.Load(_folder.File("node.conf", "a.folder = data"), "a.folder=VALUE");
        Assert.Equal("VALUE", corrected.Config.GetString("a.folder"));
    }

    [Fact]
    public void The_advice_for_an_optional_substitution_in_a_list_names_the_list()
    {
        var node = _folder.File("node.conf", "members = [{ id = ${?ID} }]");

        Assert.EndsWith("--set members=VALUE", Assert.Throws<RaftConfigurationException>(() => NodeConfiguration.Load(node)).Message);
    }

    [Fact]
    public void The_advice_for_an_environment_variable_works_as_printed()
    {
        var node = _folder.File("node.conf", "folder = ${HOME}\"/data\"");

        var refusal = Assert.Throws<RaftConfigurationException>(() => NodeConfiguration.Load(node)).Message;

        Assert.EndsWith("pass --set HOME=VALUE", refusal);
        Assert.Equal("VALUE/data", NodeConfiguration.Load(node, "HOME=VALUE").Config.GetString("folder"));
    }

    [Fact]
    public void Members_that_are_merged_with_those_of_an_include_say_where_each_comes_from()
    {
        var node = _folder.File("node.conf", OwnMembers);

        var origins = NodeConfiguration.Load(node).MergedMembers();

        Assert.Matches(@"node1, node2, node3 from [^;]*cluster\.conf, line \d+", origins);
        Assert.Contains($"a, b.example from {node}, line 3", origins);
    }

    [Fact]
    public void An_error_in_merged_members_says_where_each_comes_from()
    {
        var file = NodeConfiguration.Load(_folder.File("node.conf", OwnMembers.Replace("5001", "4051")));

        var refusal = Assert.Throws<RaftConfigurationException>(() => NodeSettings.Load(file)).Message;

        Assert.Contains("node1 and a have the same address", refusal);
        Assert.Matches(@"node1, node2, node3 from [^;]*cluster\.conf", refusal);
    }

    [Fact]
    public void A_list_replaces_the_members_of_an_include_as_the_advice_says()
    {
        var list = "akka-raft.members = [{ id = node1, address = \"127.0.0.1:4051\" }]";
        var file = NodeConfiguration.Load(_folder.File("node.conf", $"include \"node1.conf\"\n{list}"));

        Assert.Null(file.MergedMembers());
        Assert.Equal("node1", Assert.Single(NodeSettings.Load(file).Server.Members).Id.Value);
    }

    [Theory]
    [InlineData("hocon/node1.conf")]
    [InlineData("hocon/tls.conf")]
    public void Members_that_one_file_sets_or_overrides_entirely_are_not_called_merged(string file) =>
        Assert.Null(NodeConfiguration.Load(file, "akka-raft.server-id=node1").MergedMembers());

    [Theory, Trait("Lane", "ci")]
    [InlineData("nonsense")]
    [InlineData("[nonsense]")]
    [InlineData("{ nonsense = 1 }")]
    [InlineData("null")]
    public void Any_key_of_the_shipped_files_with_a_value_of_another_form_is_read_or_refused(string value)
    {
        var keys = KeysIn(NodeConfiguration.Load("hocon/node1.conf").Config.Root, "");

        Assert.All(keys, key =>
        {
            var node = _folder.File("node.conf", $"include \"node1.conf\"\n{key} = {value}");
            var failure = Record.Exception(() => NodeSettings.Load(NodeConfiguration.Load(node)));
            Assert.True(failure is null or RaftConfigurationException, $"{failure}");
        });
    }

    private static IEnumerable<string> KeysIn(HoconValue value, string prefix) =>
        value.GetObject()?.Items.SelectMany(item => KeysIn(item.Value, $"{prefix}{item.Key}.").Prepend(prefix + item.Key)) ?? [];

    private string RefusalOf(string text)
    {
        var file = _folder.File("node.conf", text);
        var refusal = Assert.Throws<RaftConfigurationException>(() => Raft.LoadConfig(file));
        Assert.StartsWith($"{file}, line ", refusal.Message);
        return refusal.Message;
    }
}
