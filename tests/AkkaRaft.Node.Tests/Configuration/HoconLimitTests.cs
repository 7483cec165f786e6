using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Configuration;

/// <summary>Each limit on HOCON files, with the largest input that is accepted.</summary>
public sealed class HoconLimitTests : IDisposable
{
    private const int MaxBytes = 256 * 1024;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_file_has_a_size_limit() => AssertLimit(Comment, MaxBytes, "cannot be read: it has more than 262144 bytes");

    [Fact]
    public void Includes_count_toward_that_limit()
    {
        const string include = "include \"other.conf\"\n";
        _folder.File("other.conf", Comment(MaxBytes / 2));

        AssertLimit(bytes => include + Comment(bytes - include.Length), MaxBytes / 2, "more than 262144 bytes together");
    }

    [Fact]
    public void Includes_are_limited_in_number()
    {
        _folder.File("empty.conf", "");

        AssertLimit(files => Repeat("include \"empty.conf\"\n", files - 1), 100, "more than 100 files");
    }

    [Fact]
    public void Objects_and_lists_are_limited_in_depth()
    {
        AssertLimit(Nested, 32, "a nesting depth of at most 32");
        AssertLimit(depth => $"a = {Repeat("[", depth - 1)}1{Repeat("]", depth - 1)}", 32, "a nesting depth of at most 32");
    }

    [Fact]
    public void A_key_is_limited_with_its_sections() =>
        AssertLimit(length => $"a {{ {new string('k', length - "a.".Length)} = 1 }}", 512, "may have 512 characters");

    [Fact]
    [Trait("Lane", "ci")]
    public void Substitutions_are_limited_in_number() =>
        AssertLimit(count => $"a = 1\nb = [{Repeat("${a},", count)}]", 1000, "more than 1000 substitutions");

    /// <summary>Regression: 400 kB of nested objects ran out of memory.</summary>
    [Fact]
    [Trait("Lane", "ci")]
    public void The_deepest_file_within_the_size_limit_is_refused_for_its_depth() =>
        Assert.Contains("a nesting depth", RefusalOf(Nested((MaxBytes / 3) - 1)));

    [Fact]
    public void A_backup_is_no_HOCON_file() => Assert.Contains("is a binary file", RefusalOf("ARAFTSNP\u0003\0\0\0"));

    [Fact]
    public void A_file_in_UTF_16_is_text()
    {
        var file = _folder.File("node.conf", "");
        File.WriteAllText(file, "a = 1", System.Text.Encoding.Unicode);

        Assert.Equal(1, Raft.LoadConfig(file).GetInt("a"));
    }

    private static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    private static string Comment(int bytes) => new('#', bytes);

    private static string Nested(int depth) => $"{Repeat("a{", depth - 1)}a=1{Repeat("}", depth - 1)}";

    private void AssertLimit(Func<int, string> textOf, int limit, string error)
    {
        Raft.LoadConfig(_folder.File("node.conf", textOf(limit)));
        Assert.Contains(error, RefusalOf(textOf(limit + 1)));
    }

    private string RefusalOf(string text) =>
        Assert.Throws<RaftConfigurationException>(() => Raft.LoadConfig(_folder.File("node.conf", text))).Message;
}
