namespace AkkaRaft.FileSystem;

/// <summary>A file that nobody changes, with the size and the <see cref="FileChecksum"/> that it must have.</summary>
internal sealed record KnownFile(string Path, long SizeBytes, string Checksum)
{
    public static FileStream OpenToRead(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    /// <summary>Returns what is wrong with the file, or null.</summary>
    public string? FindError(bool checksOnlySize = false)
    {
        try
        {
            using var file = OpenToRead(Path);
            if (file.Length != SizeBytes)
            {
                return $"{Path} has {file.Length} bytes instead of {SizeBytes}";
            }

            var found = checksOnlySize ? Checksum : FileChecksum.Of(file);
            return found == Checksum ? null : Mismatch(found);
        }
        catch (Exception cause) when (cause is FileNotFoundException or DirectoryNotFoundException)
        {
            return $"{Path} is missing";
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return $"{Path} cannot be read: {cause.Message}";
        }
    }

    /// <exception cref="InvalidDataException">Something is wrong with the file.</exception>
    public void Require(bool checksOnlySize = false)
    {
        if (FindError(checksOnlySize) is { } error)
        {
            throw new InvalidDataException(error);
        }
    }

    /// <summary>Makes a durable copy.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public void CopyTo(string target)
    {
        using var source = OpenToRead(Path);
        using var copy = new DurableFile($"{target}.part");
        source.CopyTo(copy);
        if (copy.Checksum != Checksum)
        {
            throw new InvalidDataException(Mismatch(copy.Checksum));
        }

        copy.Keep(target);
    }

    private string Mismatch(string found) => $"{Path} is damaged: its checksum is {found} instead of {Checksum}";
}
