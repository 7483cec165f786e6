using System.Text;

namespace AkkaRaft.Settings;

/// <summary>Reads a whole file that a user has named. It may be the wrong one, such as a backup or a device without end.</summary>
internal static class InputFile
{
    private const int BufferBytes = 16 * 1024;

    /// <exception cref="IOException">The file cannot be read, or is too large.</exception>
    public static byte[] Read(string path, int maxBytes)
    {
        using var file = File.OpenRead(path);
        using var content = new MemoryStream();
        var buffer = new byte[BufferBytes];
        while (file.Read(buffer) is > 0 and var read)
        {
            if (content.Length + read > maxBytes)
            {
                throw new IOException($"it has more than {maxBytes} bytes, which is the limit. Check that it is the right file");
            }

            content.Write(buffer, 0, read);
        }

        return content.ToArray();
    }

    /// <summary>Decodes a file's bytes. A reader detects the byte order mark that editors on Windows write.</summary>
    public static string TextOf(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes), Encoding.UTF8);
        return reader.ReadToEnd();
    }
}
