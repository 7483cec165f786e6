using System.IO.Compression;
using System.Runtime.Serialization;
using System.Security.Cryptography;
using System.Text.Json;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>
/// Reads the backup of a host's regions: a ZIP file with the ordinary backup of each group, and <c>region.json</c> that lists them. It is
/// in this package so that <c>akkaraft inspect</c> can verify one.
/// </summary>
internal sealed class RegionBackupFile : IDisposable
{
    public const string ManifestName = "region.json";

    private const int Format = 2;

    /// <summary>A region with the most groups needs about half a megabyte.</summary>
    private const int MaxManifestBytes = 16 << 20;

    private static readonly JsonSerializerOptions Strict =
        new() { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    private readonly ZipArchive _zip;
    private readonly bool _isFormatOne;

    private RegionBackupFile(FileStream file)
    {
        SizeBytes = file.Length;
        Checksum = Convert.ToHexStringLower(SHA256.HashData(file));
        _zip = new ZipArchive(file, ZipArchiveMode.Read);
        var format = ReadManifest<ManifestFormat>().Format;
        _isFormatOne = format == FormatOne.Number;
        if (format != Format && !_isFormatOne)
        {
            throw new SerializationException($"it is in format {format}, and this version of AkkaRaft reads up to format {Format}");
        }

        Regions = _isFormatOne ? [ReadManifest<FormatOne.RegionManifest>().ToRegion()] : ReadManifest<Manifest>().Regions;
    }

    public long SizeBytes { get; }

    /// <summary>The SHA-256 of the whole file.</summary>
    public string Checksum { get; }

    public IReadOnlyList<SavedRegion> Regions { get; }

    /// <summary>Whether a file is the backup of regions. Only the first bytes are checked, so a damaged file counts too.</summary>
    public static bool IsOne(string path)
    {
        using var file = KnownFile.OpenToRead(path);
        return file.ReadByte() == 'P' && file.ReadByte() == 'K';
    }

    /// <summary>Opens a backup, and verifies all its regions. Each message is the end of a sentence about the file.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, incomplete, or something else.</exception>
    /// <exception cref="SerializationException">Another version wrote it.</exception>
    /// <exception cref="IOException">It cannot be read.</exception>
    public static RegionBackupFile Open(string path)
    {
        var file = KnownFile.OpenToRead(path);
        try
        {
            var backup = new RegionBackupFile(file);
            backup.Verify();
            return backup;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public static string EntryOf(string region, int group) => $"{region}/{group}.snapshot";

    public static byte[] ManifestOf(IReadOnlyList<SavedRegion> regions) =>
        JsonSerializer.SerializeToUtf8Bytes(new Manifest(Format, regions));

    public Stream OpenGroup(SavedRegion region, int group) =>
        OpenEntry(_isFormatOne ? FormatOne.RegionManifest.EntryOf(group) : EntryOf(region.Name, group));

    /// <summary>Returns the history in which a region was formed, or 0 if the backup has none of its groups.</summary>
    /// <remarks>
    /// Each group begins with that history. One names a later history if it has begun again without data, or if an earlier build has
    /// recovered it. So most groups decide.
    /// </remarks>
    public long FirstHistoryOf(SavedRegion region)
    {
        var counts = HeadersOf(region).CountBy(header => header.Configuration.FirstHistory);
        return counts.OrderByDescending(count => count.Value).ThenBy(count => count.Key).FirstOrDefault().Key;
    }

    /// <summary>Reads the headers of the groups that the backup has, one at a time.</summary>
    public IEnumerable<SnapshotHeader> HeadersOf(SavedRegion region) =>
        region.Groups.Index().Where(group => group.Item.Source != GroupSource.None).Select(group => HeaderOf(region, group.Index));

    public void Dispose() => _zip.Dispose();

    private SnapshotHeader HeaderOf(SavedRegion region, int group)
    {
        using var blocks = OpenGroup(region, group);
        return new SnapshotFileReader(blocks).Header;
    }

    private void Verify()
    {
        foreach (var region in Regions)
        {
            foreach (var (number, group) in region.Groups.Index().Where(group => group.Item.Source != GroupSource.None))
            {
                Verify(region, number, group);
            }
        }
    }

    private void Verify(SavedRegion region, int number, SavedGroup group)
    {
        try
        {
            using (var blocks = OpenGroup(region, number))
            {
                new SnapshotFileReader(blocks).ReadState(_ => { });
            }

            // Valid blocks could still be those of another group, or of another backup.
            using var whole = OpenGroup(region, number);
            if (!_isFormatOne && Convert.ToHexStringLower(SHA256.HashData(whole)) != group.Checksum)
            {
                throw new InvalidDataException($"its SHA-256 is not the one in {ManifestName}");
            }
        }
        catch (InvalidDataException error)
        {
            var why = $"group {number} of '{region.Name}': {error.Message}";
            var isOtherFormat = error.InnerException is SerializationException;
            throw isOtherFormat ? new SerializationException(why, error) : new InvalidDataException(why, error);
        }
    }

    private T ReadManifest<T>()
    {
        if (_zip.GetEntry(ManifestName)?.Length > MaxManifestBytes)
        {
            throw new InvalidDataException($"its {ManifestName} has more than {MaxManifestBytes} bytes, which is the limit");
        }

        try
        {
            using var entry = OpenEntry(ManifestName);
            return JsonSerializer.Deserialize<T>(entry, Strict) ?? throw new InvalidDataException($"its {ManifestName} is empty");
        }
        catch (JsonException error)
        {
            throw new InvalidDataException($"its {ManifestName} is invalid: {error.Message}", error);
        }
    }

    private Stream OpenEntry(string name) => _zip.GetEntry(name)?.Open()
        ?? throw new InvalidDataException($"it has no {name}, so it is incomplete or not the backup of a region");

    private sealed record ManifestFormat(int Format);

    private sealed record Manifest(int Format, IReadOnlyList<SavedRegion> Regions);
}

/// <summary>A region in a backup, with its groups in order.</summary>
internal sealed record SavedRegion(string Name, IReadOnlyList<SavedGroup> Groups)
{
    /// <summary>The groups to which the region's extractor maps some fixed ids. A restore needs the same extractor.</summary>
    public IReadOnlyList<int> SampleGroups { get; init; } = [];

    public IReadOnlyList<int> From(GroupSource source) =>
        [.. Groups.Index().Where(group => group.Item.Source == source).Select(group => group.Index)];

    /// <summary>Says what the region lacks, or returns null.</summary>
    public string? WhyIncomplete()
    {
        string?[] parts = [Describe(GroupSource.None, "left out"), Describe(GroupSource.Survivor, "only from a survivor")];
        return parts.OfType<string>().ToList() is [_, ..] lacking ? string.Join("; ", lacking) : null;
    }

    private string? Describe(GroupSource source, string how) => From(source) switch
    {
        [] => null,
        [var only] => $"group {only} is {how}",
        var groups => $"the groups {string.Join(", ", groups)} are {how}",
    };
}

/// <summary>A group in a backup. <c>Checksum</c> is the SHA-256 of its entry, or null if it has none.</summary>
internal sealed record SavedGroup(GroupSource Source, string? Checksum);

/// <summary>Where a group's state in a backup comes from. Do not change the values: they are stored.</summary>
internal enum GroupSource
{
    /// <summary>The state has every command that was committed before the backup began.</summary>
    Majority = 0,

    /// <summary>The group had no majority. The state has what one replica had applied.</summary>
    Survivor = 1,

    /// <summary>The group had no majority, and is left out.</summary>
    None = 2,
}
