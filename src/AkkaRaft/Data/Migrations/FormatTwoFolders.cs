using System.Text;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal;
using AkkaRaft.Journal.Files;

namespace AkkaRaft.Data;

/// <summary>
/// Finds a file journal of format 2. Its folder has the server's id without a hash, and may be in <c>raft-log</c> instead of
/// <c>file-journal</c>.
/// </summary>
internal static class FormatTwoFolders
{
    private const string FormerDirectory = "raft-log";

    /// <summary>Returns the files of a journal to read it where it is. They are the given ones, unless it has a former folder.</summary>
    public static IJournalFiles Find(IJournalFiles files, string serverId) =>
        files is FileJournalFiles && FormerFolderOf(files, serverId) is { } folder
            ? new FileJournalFiles(files.Location) { OnlyLog = folder }
            : files;

    /// <summary>Returns the rename that gives the owner's file journal today's folder, or null if it has no former one.</summary>
    public static FolderRename? RenameFor(DataDirectory directory)
    {
        // The usual place counts even if the settings select another journal. The server must then be refused, and not repaired.
        var serverId = directory.Owner.Server;
        FileJournalFiles?[] places = [directory.Journal.Files as FileJournalFiles, FileJournalFiles.Of(directory.Path)];
        var files = places.OfType<FileJournalFiles>().FirstOrDefault(place => Find(place, serverId).Exists(serverId));
        return files is not null && FormerFolderOf(files, serverId) is { } former
            ? new FolderRename(former, LogFolder.Of(files.Location, serverId))
            : null;
    }

    private static string? FormerFolderOf(IJournalFiles files, string serverId)
    {
        if (files.Exists(serverId))
        {
            return null;
        }

        var parent = DiskSync.ParentOf(files.Location);
        var isUsual = FileNames.PathComparer.Equals(Path.GetFullPath(files.Location), FileJournalFiles.Of(parent).Location);
        string[] directories = isUsual ? [files.Location, Path.Combine(parent, FormerDirectory)] : [files.Location];
        return directories.Select(each => Path.Combine(each, NameOf(serverId))).FirstOrDefault(each => LogFolder.Files(each).Length > 0);
    }

    /// <summary>Escapes unusual characters and a leading dot, as in a URL.</summary>
    private static string NameOf(string serverId)
    {
        var name = new StringBuilder();
        foreach (var part in Encoding.UTF8.GetBytes(serverId))
        {
            var isPlain = char.IsAsciiLetterOrDigit((char)part) || part is (byte)'-' or (byte)'_' || (part == '.' && name.Length > 0);
            name.Append(isPlain ? $"{(char)part}" : $"%{part:X2}");
        }

        return name.ToString();
    }
}

/// <summary>Moves the folder of a file journal.</summary>
internal sealed record FolderRename(string From, string To)
{
    public FolderRename Reversed() => new(To, From);

    /// <exception cref="RaftJournalException">The folder cannot be renamed.</exception>
    public void Run()
    {
        try
        {
            DiskSync.CreateDirectory(DiskSync.ParentOf(To));
            if (Directory.Exists(To) && LogFolder.Files(To).Length == 0)
            {
                // A build that did not find the journal has prepared an empty folder.
                Directory.Delete(To, recursive: true);
            }

            DiskSync.Rename(From, To);
            CrashPoint.Reached(CrashPoint.AfterRename);
            DiskSync.SyncDirectoryAndParent(DiskSync.ParentOf(To));
            DiskSync.SyncDirectory(DiskSync.ParentOf(From));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new RaftJournalException($"The journal {From} cannot be renamed to {To}: {cause.Message}", cause);
        }
    }
}
