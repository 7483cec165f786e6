using System.Buffers.Binary;
using System.Runtime.InteropServices;
using RocksDbSharp;

namespace AkkaRaft.Storage.RocksDb;

/// <summary>Reads the CRC-32C that RocksDB has computed while it wrote each table file. Its own check would read all files.</summary>
internal static class FileChecksums
{
    /// <summary>Returns the checksums by the names of the files.</summary>
    public static Dictionary<string, uint> Of(RocksDbSharp.RocksDb database)
    {
        var native = Native.Instance;
        var options = native.rocksdb_livefiles_storage_info_options_create();
        native.rocksdb_livefiles_storage_info_options_set_include_checksum_info(options, 1);

        // Otherwise the call would flush.
        native.rocksdb_livefiles_storage_info_options_set_wal_size_for_flush(options, ulong.MaxValue);
        var files = native.rocksdb_get_livefiles_storage_info(database.Handle, options, out var error);
        native.rocksdb_livefiles_storage_info_options_destroy(options);
        if (error != 0)
        {
            throw RocksDbRows.FailureOf(new RocksDbException(error));
        }

        Dictionary<string, uint> checksums = [];
        var bytes = new byte[sizeof(uint)];
        for (nuint i = 0; i < native.rocksdb_livefiles_storage_info_count(files); i++)
        {
            if (Marshal.PtrToStringUTF8(native.rocksdb_livefiles_storage_info_file_checksum_func_name(files, i)) == "FileChecksumCrc32c")
            {
                var name = Marshal.PtrToStringUTF8(native.rocksdb_livefiles_storage_info_relative_filename(files, i))!;
                Marshal.Copy(native.rocksdb_livefiles_storage_info_file_checksum(files, i), bytes, 0, bytes.Length);
                checksums[name] = BinaryPrimitives.ReadUInt32BigEndian(bytes);
            }
        }

        native.rocksdb_livefiles_storage_info_destroy(files);
        return checksums;
    }
}
