using System.Text.RegularExpressions;
using Akka.Configuration;

namespace AkkaRaft.Tidy.Reference;

/// <summary>Describes the keys of <c>akka-raft</c>: defaults and comments from reference.conf, and valid values from errors.</summary>
internal static partial class SettingReference
{
    private const string Valid =
        """
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
        akka.persistence.journal.plugin = "akka.persistence.journal.disk"
        akka.persistence.journal.disk { class = "Some.Journal, Some", replay-filter.mode = fail }
        akka-raft { cluster-id = app, server-id = a, members { a = "akka.tcp://app@127.0.0.1:5001" } }
        """;

    public static string Settings()
    {
        var file = Repository.Read("src/AkkaRaft/reference.conf").ReplaceLineEndings("\n");
        var client = file.IndexOf("\n  client {", StringComparison.Ordinal);
        var rows = RowsOf("", file[..client]).Concat(RowsOf("client.", file[client..]));
        return Markdown.Table(["Key", "Default", "Values", "Meaning"], rows);
    }

    private static IEnumerable<string[]> RowsOf(string prefix, string text) =>
        from field in Raft.DefaultConfig.GetConfig($"akka-raft.{prefix}".TrimEnd('.')).Root.GetObject().Items
        where !field.Value.IsObject()
        let key = prefix + field.Key
        let value = field.Value.IsArray() ? null : field.Value.GetString()
        select new[] { Markdown.Code(key), Markdown.Code(value), ValuesOf(key), FirstSentenceAbove(field.Key, text) };

    private static string FirstSentenceAbove(string key, string text)
    {
        var comment = Regex.Match(text, $@"(?:^ *# (.*)\n)+ *{key} =", RegexOptions.Multiline);
        Assert.True(comment.Success, $"reference.conf has no comment above {key}.");
        var sentences = string.Join(' ', comment.Groups[1].Captures).Split(". ");
        return sentences[0].TrimEnd('.');
    }

    /// <summary>Returns what the error for a wrong value expects. A key that takes any text, such as a path, has no such error.</summary>
    private static string ValuesOf(string key)
    {
        var config = ConfigurationFactory.ParseString($"akka-raft.{key} = \"?\"").WithFallback(ConfigurationFactory.ParseString(Valid));
        try
        {
            RaftClientSettings.From(config);
            RaftSettings.From(config);
            return "";
        }
        catch (RaftConfigurationException refusal)
        {
            return Expected().Match(refusal.Message).Groups[1].Value;
        }
    }

    [GeneratedRegex(", but (.*) is expected")]
    private static partial Regex Expected();
}
