using System.Text;
using AkkaRaft.Data;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Configuration;

/// <summary>Writes the same settings in many ways. A valid way gives the same result, and a slip gives that result or a refusal.</summary>
public sealed class SameSettingsTests : IDisposable
{
    private const int FilesPerSeed = 150;

    private static readonly Setting[] Settings =
    [
        new(
            "data-directory",
            ["\"dé; jà\"", "\"\"\"dé; jà\"\"\"", "dé; jà", "\"d\\u00e9\"\"; jà\""],
            ["'dé; jà'", "“dé; jà”", "\"dé; jà \""]),
        new("join", ["on", "true", "yes", "\"on\""], ["On", "TRUE", "1", "on;", "enabled"]),
        new("backup-interval", ["1d", "24h", "24 hours", "1440m", "\"86400 s\"", "24\u00a0h"], ["24", "\"24:00:00\"", "24:00:00", "1D"]),
        new("min-free-disk", ["1GiB", "1024 MiB", "1G", "1073741824"], ["1 gib", "1.0GiB", "1,024MiB", "1_073_741_824"]),
        new("client.timeout", ["7s", "7000ms", "7 seconds", "7.0s"], ["7", "7,0s", "7 sec", "\"7s\u200b\""]),
    ];

    private static readonly string[] WrongSections =
        ["akka.raft", "AkkaRaft", "akka_raft", "Akka-Raft", "akka.akka-raft", "raft", "aka-raft"];

    private static readonly Encoding[] Encodings = [new UTF8Encoding(), Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode];

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Each_valid_way_gives_the_same_settings(int seed)
    {
        var random = new Random(seed);
        for (var file = 0; file < FilesPerSeed; file++)
        {
            var written = Write(random, slipsPercent: 0);

            var failure = Record.Exception(() => AssertSame(written));

            Assert.True(failure is null, $"{failure}\n{written}");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_slip_gives_the_same_settings_or_a_refusal_with_its_place(int seed)
    {
        var random = new Random(seed);
        var refusals = 0;
        for (var file = 0; file < FilesPerSeed; file++)
        {
            var written = Write(random, slipsPercent: 8);

            var failure = Record.Exception(() => AssertSame(written));

            var isRefusal = failure is RaftConfigurationException && failure.Message.Contains(", line ");
            Assert.True(failure is null || isRefusal, $"{failure}\n{written}");
            refusals += failure is null ? 0 : 1;
        }

        Assert.InRange(refusals, FilesPerSeed / 4, FilesPerSeed - 1);
    }

    private static void AssertSame(Written written)
    {
        var node = NodeSettings.Load(NodeConfiguration.Load(written.File, written.Overrides));

        Assert.Equal(Path.GetFullPath("dé; jà"), NodeJournal.DirectoryIn(node.Config));
        Assert.True(node.Server.Join);
        Assert.Equal(TimeSpan.FromDays(1), node.Server.BackupInterval);
        Assert.Equal(1L << 30, node.Server.MinFreeDiskBytes);
        Assert.Equal(TimeSpan.FromSeconds(7), RaftClientSettings.From(node.Config).Timeout);
    }

    private Written Write(Random random, int slipsPercent)
    {
        List<string> fields = ["include \"node1.conf\""];
        List<string> overrides = [];
        foreach (var setting in Settings.OrderBy(_ => random.Next()))
        {
            var section = Slips() ? Pick(WrongSections) : "akka-raft";
            var value = Pick(Slips() ? setting.Slips : setting.Values);

            // On the command line, a value without double quotes is taken as it is.
            if (random.Next(5) == 0 && value[0] is not ('\'' or '“'))
            {
                overrides.Add($"{section}.{setting.Key}{Pick("=", " = ")}{value}");
                continue;
            }

            fields.Add(FieldOf(section, setting.Key, value));
        }

        var text = string.Concat(fields.Select(field => field + Pick("\n", ",\n", " # é }\n", " // \"\n\n", "\n\ufeff", "\t\n  ")));
        text = Pick(text, $"{{\n{text}}}", $"# Café\n{text}").ReplaceLineEndings(Pick("\n", "\r\n"));
        var file = Path.Combine(_folder.Path, "node.conf");
        var isLatin = Slips() && text.All(character => character <= byte.MaxValue);
        File.WriteAllText(file, text, isLatin ? Encoding.Latin1 : Pick(Encodings));
        return new Written(file, text, [.. overrides]);

        string FieldOf(string section, string key, string value)
        {
            var assign = Pick(" = ", "=", ": ", "\t=\u00a0");
            var variable = $"my-{key.Replace('.', '-')}";
            return Slips()
                ? Pick(
                    $"{key}{assign}{value}",
                    $"\"{section}.{key}\"{assign}{value}",
                    $"{section} {{ {key}{assign}{value}",
                    $"{section}.{key} {value}")
                : Pick(
                    $"{section}.{key}{assign}{value}",
                    $"{section} {{ {key}{assign}{value} }}",
                    $"{section}\n{{\n  {key}{assign}{value},\n}}",
                    $"{section}{assign}{{ {key}{assign}{value} }}",
                    $"{variable}{assign}{value}, {section}.{key}{assign}${{{variable}}}");
        }

        bool Slips() => random.Next(100) < slipsPercent;

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }

    private sealed record Setting(string Key, string[] Values, string[] Slips);

    private sealed record Written(string File, string Text, string[] Overrides)
    {
        public override string ToString() => $"{Text}\n{string.Join('\n', Overrides)}";
    }
}
