using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>Names the owner of a data directory, so that it can be inspected and recovered without its settings.</summary>
/// <param name="Format">The <see cref="ClusterFormat"/> that a build must read to open the directory. It rises with the cluster's.</param>
/// <param name="Cluster">The cluster's id.</param>
/// <param name="Server">The server's id.</param>
internal sealed record DirectoryIdentity(int Format, string Cluster, string Server)
{
    public const string FileName = "identity.json";

    /// <summary>
    /// The state machine's format, copied from the journal's owner record. The copy can be checked without opening the journal, which
    /// changes files.
    /// </summary>
    public int StateFormat { get; init; }

    /// <summary>
    /// Whether the owner is a region's node. Then <c>Cluster</c> is the region's name, and <c>Server</c> names the records of the node's
    /// journal.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRegion { get; init; }

    /// <summary>The history that the data belongs to, or 0 if unknown. A repair needs it when the journal is unreadable.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long History { get; init; }

    /// <summary>Whether a <see cref="Migration"/> has begun, and has not ended.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsMigrating { get; init; }

    [JsonIgnore]
    public string Name => IsRegion ? $"the region '{Cluster}'" : $"the server '{Server}' of the cluster '{Cluster}'";

    public static DirectoryIdentity Of(RaftSettings server, int stateFormat) =>
        new(ClusterFormat.Base, server.ClusterId, server.ServerId.Value) { StateFormat = stateFormat };

    public static bool ExistsIn(string directory) => File.Exists(Path.Combine(directory, FileName));

    /// <exception cref="RaftJournalException">The file is missing or damaged, or another version wrote it.</exception>
    public static DirectoryIdentity Read(string directory)
    {
        var file = Path.Combine(Path.GetFullPath(directory), FileName);
        if (!File.Exists(file))
        {
            throw new RaftJournalException($"{directory} is not a data directory: it has no {FileName}.");
        }

        try
        {
            return JsonSerializer.Deserialize<DirectoryIdentity>(File.ReadAllBytes(file)) switch
            {
                { Format: > ClusterFormat.Latest and var format } => throw new RaftJournalException(
                    $"{file} says that the data directory has format {format}; this program supports formats up to {ClusterFormat.Latest}."
                    + " Use a newer version."),
                { Format: FormatOne.Number } former => throw FormatOne.Refusal(file, former),
                { Format: > 0, Cluster.Length: > 0, Server.Length: > 0 } identity => identity,
                _ => throw new RaftJournalException($"{file} is damaged: it does not name a format, a server and a cluster."),
            };
        }
        catch (Exception failure) when (failure is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new RaftJournalException($"{file} does not name a server and a cluster: {failure.Message}", failure);
        }
    }

    /// <summary>
    /// Reads the identity of a single server's directory, and refuses a region's. Tools that read one server's journal would take a
    /// region's records for damage.
    /// </summary>
    public static DirectoryIdentity ReadOfServer(string directory) => Read(directory) switch
    {
        { IsRegion: true } region => throw new RaftJournalException(
            $"{directory} belongs to {region.Name}, not to a server. Only akkaraft inspect and RaftRegionData can read it."),
        var server => server,
    };

    public bool IsSameOwner(DirectoryIdentity other) => Cluster == other.Cluster && Server == other.Server && IsRegion == other.IsRegion;

    public void Write(string directory)
    {
        var file = Path.Combine(directory, FileName);

        // Readers of the identity file assume that a journal exists, so make the journal's directory entry durable first.
        DiskSync.SyncDirectoryAndParent(directory);
        CrashPoint.Reached(CrashPoint.BeforeWrite);
        using (var stream = PrivateFiles.CreateNew(file + ".tmp", FileShare.Read))
        {
            stream.Write(JsonSerializer.SerializeToUtf8Bytes(this));
            DiskSync.SyncFile(stream);
        }

        CrashPoint.Reached(CrashPoint.AfterWrite);
        DiskSync.Replace(file + ".tmp", file);
        CrashPoint.Reached(CrashPoint.AfterRename);
        DiskSync.SyncDirectory(directory);
    }
}
