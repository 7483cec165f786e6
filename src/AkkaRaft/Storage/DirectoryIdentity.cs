using System.Text.Json;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Storage;

/// <summary>Names the owner of a data directory, so that it can be inspected and recovered without its settings.</summary>
internal sealed record DirectoryIdentity(int Format, string Cluster, string Server)
{
    public const int LatestFormat = 1;
    public const string FileName = "identity.json";

    /// <summary>A copy from the journal's owner record. It can be checked without opening the journal, which changes files.</summary>
    public int StateFormat { get; init; }

    public static bool ExistsIn(string directory) => File.Exists(Path.Combine(directory, FileName));

    /// <exception cref="RaftJournalException">The file is missing or damaged, or a newer version wrote it.</exception>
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
                { Format: > LatestFormat and var format } => throw new RaftJournalException(
                    $"{file} says that the data directory has format {format}; this program supports formats up to {LatestFormat}."
                    + " Use a newer version."),
                { Format: > 0, Cluster.Length: > 0, Server.Length: > 0 } identity => identity,
                _ => throw new RaftJournalException($"{file} is damaged: it does not name a format, a server and a cluster."),
            };
        }
        catch (Exception failure) when (failure is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new RaftJournalException($"{file} does not name a server and a cluster: {failure.Message}", failure);
        }
    }

    /// <summary>Returns why a state machine with the given format cannot use a directory, or null. It changes nothing.</summary>
    public static string? WhyRefused(string directory, int stateFormat)
    {
        var file = Path.Combine(directory, FileName);
        if (stateFormat == 0 || !File.Exists(file))
        {
            return null;
        }

        try
        {
            var identity = JsonSerializer.Deserialize<DirectoryIdentity>(File.ReadAllBytes(file));
            return identity is null ? null : StateFormats.WhyRefused(identity.StateFormat, stateFormat);
        }
        catch (JsonException)
        {
            // The file cannot tell. The server also checks the journal's owner record.
            return null;
        }
    }

    public void WriteIfMissing(string directory)
    {
        var file = Path.Combine(directory, FileName);
        if (File.Exists(file))
        {
            return;
        }

        // Readers of the identity file assume that a journal exists, so make the journal's directory entry durable first.
        DirectorySync.Flush(directory);
        DirectorySync.Flush(Path.GetDirectoryName(directory) ?? directory);
        CrashPoint.Reached(CrashPoint.BeforeWrite);
        using (var stream = PrivateFiles.Open(file + ".tmp", FileMode.Create, FileShare.Read))
        {
            stream.Write(JsonSerializer.SerializeToUtf8Bytes(this));
            stream.Flush(flushToDisk: true);
        }

        CrashPoint.Reached(CrashPoint.AfterWrite);
        File.Move(file + ".tmp", file, overwrite: true);
        CrashPoint.Reached(CrashPoint.AfterRename);
        DirectorySync.Flush(directory);
    }
}
