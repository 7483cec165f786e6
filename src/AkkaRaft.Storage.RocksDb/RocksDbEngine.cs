using System.Runtime.InteropServices;
using AkkaRaft.Tables;
using RocksDbSharp;

namespace AkkaRaft.Storage.RocksDb;

/// <summary>Opens RocksDB's databases, with settings that keep their memory independent of the number of rows.</summary>
internal sealed class RocksDbEngine : IStorageEngine
{
    private const long MinCacheBytes = 1 << 20;

    private readonly string[] _settings;

    public RocksDbEngine(long cacheBytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(cacheBytes, MinCacheBytes);
        string[] ofTableFiles =
        [
            // Members send each other these files, so a newer RocksDB must not change their format.
            "format_version=6",

            // All commands wait while one reads from the disk. Blocks that are larger than the default of 4 KiB fill the page cache
            // with fewer reads, and have smaller indexes.
            "block_size=16384",

            // Indexes and filters grow with the rows. So they are split into blocks, which share the cache with the rows.
            $"block_cache={{capacity={cacheBytes};num_shard_bits=2}}",
            "cache_index_and_filter_blocks=true",
            "index_type=kTwoLevelIndexSearch",
            "filter_policy=bloomfilter:10",
            "partition_filters=true",
            "pin_l0_filter_and_index_blocks_in_cache=true",
        ];
        _settings =
        [
            $"block_based_table_factory={{{string.Join(';', ofTableFiles)}}}",
            "max_open_files=256",
            "file_checksum_gen_factory=FileChecksumGenCrc32cFactory",

            // Each lookup that misses the cache decompresses a block. That is worth it only if the block shrinks by a quarter.
            "compression=kLZ4Compression",
            "compression_opts={max_compressed_bytes_per_kb=768}",

            // Writes are held in memory while a snapshot flushes the buffer. That takes about 10 ms for each MiB.
            "write_buffer_size=4M",
            "max_write_buffer_number=3",
            "memtable_whole_key_filtering=true",
            "memtable_prefix_bloom_size_ratio=0.02",

            // The files from such a buffer are small. Compacting more of them at once rewrites the other rows less often.
            "level0_file_num_compaction_trigger=8",
            "max_bytes_for_level_base=64M",
            "target_file_size_base=16M",

            // A working copy is deleted when it is closed, so it needs no last flush. Its other files should stay small.
            "avoid_flush_during_shutdown=true",
            "allow_fallocate=false",
            "max_manifest_file_size=1M",
            "info_log_level=WARN_LEVEL",
            "max_log_file_size=1M",
            "keep_log_file_num=2",
            "stats_dump_period_sec=0",
            "stats_persist_period_sec=0",
        ];
    }

    public void Load()
    {
        try
        {
            _ = Native.Instance;
        }
        catch (TypeInitializationException cause)
        {
            throw new RaftConfigurationException(
                nameof(StateOnDiskExtensions.UseStateOnDisk), "called",
                $"RocksDB cannot be loaded on {RuntimeInformation.RuntimeIdentifier}. It needs Linux or macOS on x64 or Arm64, or Windows"
                + " on x64, and its native library must be next to the application. Do not set IncludeNativeLibrariesForSelfExtract",
                cause);
        }
    }

    public bool IsImmutable(string fileName) => Path.GetExtension(fileName) == ".sst";

    public IRowDatabase Open(string folder, OpenMode mode)
    {
        var options = new DbOptions();
        var text = Marshal.StringToCoTaskMemUTF8(string.Join(';', _settings));
        try
        {
            Native.Instance.rocksdb_get_options_from_string(options.Handle, text, options.Handle);

            // With create_if_missing, a copy without the file CURRENT would open as an empty database.
            options.SetCreateIfMissing(mode == OpenMode.Create);
            return new RocksDbRows(mode == OpenMode.Read
                ? RocksDbSharp.RocksDb.OpenReadOnly(options, folder, errorIfLogFileExists: false)
                : RocksDbSharp.RocksDb.Open(options, folder));
        }
        catch (RocksDbException cause)
        {
            throw RocksDbRows.FailureOf(cause);
        }
        finally
        {
            Marshal.FreeCoTaskMem(text);

            // The finalizer of the options must not free them during the call.
            GC.KeepAlive(options);
        }
    }
}
