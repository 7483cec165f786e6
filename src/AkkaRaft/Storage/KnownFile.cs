using System.Security.Cryptography;

namespace AkkaRaft.Storage;

/// <summary>A file that nobody changes, with the size and the SHA-256 that it must have.</summary>
internal sealed record KnownFile(string Path, long SizeBytes, string Checksum)
{
    /// <summary>
    /// The size of the buffer for hashing a file. SHA256.HashData reads only 4 KiB at a time. Without a buffer, the system calls take
    /// longer than the hashing.
    /// </summary>
    private const int HashBufferBytes = 64 * 1024;

    public static FileStream OpenToRead(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    public static string ChecksumOf(Stream file)
    {
        using var buffered = new BufferedStream(file, HashBufferBytes);
        return Convert.ToHexStringLower(SHA256.HashData(buffered));
    }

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

            var found = checksOnlySize ? Checksum : ChecksumOf(file);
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
        if (copy.Checksum() is var found && found != Checksum)
        {
            throw new InvalidDataException(Mismatch(found));
        }

        copy.Keep(target);
    }

    private string Mismatch(string found) => $"{Path} is damaged: its SHA-256 is {found} instead of {Checksum}";
}
