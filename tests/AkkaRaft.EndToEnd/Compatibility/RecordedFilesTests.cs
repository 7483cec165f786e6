using System.Security.Cryptography;
using System.Text;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>
/// If a test here fails, put the files back. A recording that is made again always passes the other tests, while users' data no longer
/// opens.
/// </summary>
[Trait("Lane", "ci")]
public sealed class RecordedFilesTests
{
    /// <summary>What <c>LC_ALL=C sha256sum * | sha256sum</c> prints in each folder. Never change a line.</summary>
    private static readonly Dictionary<string, string> Checksums = new()
    {
        ["1-6dea6364"] = "7fe08258fe62d7e2b739771cda909e744397d4a33970e5cd3ec628c000e15673",
        ["2-3fc8d509"] = "f2432e41f937d4232b91dde3918e0825158c5618643f10ea7aca4775d0f73c84",
        ["2-732a7c93"] = "c72305a4075d572094b8e28b56c5215ebd5535b06ff8f8c2f4cf9551e8e002fc",
        ["3-d0cabea5"] = "7c2c5c02f83306023d08f3011b4809890e22e30ac15e967e08d5c11cc77b30ba",
    };

    [Fact]
    public void No_byte_of_a_release_has_changed() =>
        Assert.Equal(Checksums, Release.All.ToDictionary(release => release.Name, release => ChecksumOf(release.Folder)));

    private static string ChecksumOf(string folder)
    {
        var files = Directory.GetFiles(folder).Order(StringComparer.Ordinal);
        var lines = files.Select(file => $"{Sha256Of(File.ReadAllBytes(file))}  {Path.GetFileName(file)}\n");
        return Sha256Of(Encoding.UTF8.GetBytes(string.Concat(lines)));
    }

    private static string Sha256Of(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
}
