using System.Security.Cryptography;

namespace AkkaRaft.Benchmarks.BareHost;

/// <summary>The least that restoring the store takes: one pass over the file for its checksum, and one array for each key.</summary>
internal static class SnapshotRead
{
    private const int RecordsPerBlock = 200;

    public static void Run(string path, int count)
    {
        using var file = File.OpenRead(path);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var recordBytes = (int)(file.Length / count);
        var block = new byte[RecordsPerBlock * recordBytes];
        List<byte[]> records = [];
        while (file.ReadAtLeast(block, block.Length, throwOnEndOfStream: false) is > 0 and var length)
        {
            hash.AppendData(block, 0, length);
            for (var start = 0; start + recordBytes <= length; start += recordBytes)
            {
                records.Add(block[start..(start + recordBytes)]);
            }
        }

        Console.WriteLine($"{records.Count} records, {Convert.ToHexString(hash.GetCurrentHash())}");
    }
}
