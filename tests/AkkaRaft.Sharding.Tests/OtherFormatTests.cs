using System.IO.Compression;
using System.Runtime.Serialization;
using AkkaRaft.Data;
using AkkaRaft.Sharding.Entities;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Testing;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A region refuses the data of an older or a newer version by its format number.</summary>
public sealed class OtherFormatTests
{
    public static TheoryData<uint> Formats => [1, 99];

    [Theory]
    [MemberData(nameof(Formats))]
    public void A_placement_in_another_format_is_refused(uint format)
    {
        var refusal = Assert.Throws<SerializationException>(() => MapFormat.Read(new Proto.Map { Format = format }));

        Assert.Contains($"in format {format},", refusal.Message);
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public void A_journal_in_another_format_is_refused(uint format)
    {
        List<(long, Proto.Batch)> stored = [(1, new Proto.Batch { Format = format })];

        var refusal = Assert.Throws<SerializationException>(() => GroupStreams.Load(stored, 1));

        Assert.Contains($"in format {format},", refusal.Message);
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public void Entities_in_another_format_are_refused(uint format)
    {
        using var state = new MemoryStream([(byte)format, 0, 0, 0, 0, 0, 0, 0]);

        var refusal = Assert.Throws<InvalidDataException>(() => EntityCapture.Read(state, typeof(string), out _));

        Assert.Contains($"in format {format},", refusal.Message);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(99)]
    public void A_backup_in_another_format_is_refused(uint format)
    {
        using var folder = new TemporaryFolder();
        var path = Path.Combine(folder.Path, "region.backup");
        using (var zip = ZipFile.Open(path, ZipArchiveMode.Create))
        {
            using var manifest = new StreamWriter(zip.CreateEntry(RegionBackupFile.ManifestName).Open());
            manifest.Write($$"""{"Format":{{format}},"Region":"wallets","Groups":1}""");
        }

        var refusal = Assert.Throws<SerializationException>(() => RegionBackupFile.Open(path));

        Assert.Contains($"in format {format},", refusal.Message);
    }

    [Fact]
    [Trait("Lane", "ci")]
    public void The_manifest_of_a_backup_has_a_size_limit()
    {
        const int limit = 16 << 20;
        using var folder = new TemporaryFolder();

        RegionBackupFile.Open(BackupWith(limit)).Dispose();

        var refusal = Assert.Throws<InvalidDataException>(() => RegionBackupFile.Open(BackupWith(limit + 1)));
        Assert.Contains("which is the limit", refusal.Message);

        string BackupWith(int manifestBytes)
        {
            var path = Path.Combine(folder.Path, $"{manifestBytes}.backup");
            using var zip = ZipFile.Open(path, ZipArchiveMode.Create);
            using var manifest = new StreamWriter(zip.CreateEntry(RegionBackupFile.ManifestName).Open());
            manifest.Write("""{"Format":2,"Regions":[]}""".PadRight(manifestBytes));
            return path;
        }
    }
}
