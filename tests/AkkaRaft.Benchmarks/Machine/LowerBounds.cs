using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.Benchmarks.Machine;

/// <summary>What the disk and the network cost without any Raft, as means in microseconds.</summary>
internal static class LowerBounds
{
    private const int WarmUpRounds = 100;
    private const int Rounds = 1000;

    /// <summary>A write and <c>fdatasync</c>. The file is written once before, so that no metadata needs a sync.</summary>
    public static double Sync(string folder, int bytes)
    {
        using var file = File.OpenHandle(
            Path.Combine(folder, "sync-probe"), FileMode.Create, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose);
        var record = new byte[bytes];
        Random.Shared.NextBytes(record);

        // One large write would create large folios in the page cache, which take longer to sync.
        for (var round = 0L; round < WarmUpRounds + Rounds; round++)
        {
            RandomAccess.Write(file, record, round * bytes);
        }

        return MeanOf(round =>
        {
            RandomAccess.Write(file, record, (long)round * bytes);
            if (SyncData(file) != 0)
            {
                throw new BenchmarkException($"fdatasync failed in {folder}: {Marshal.GetLastPInvokeErrorMessage()}");
            }
        });
    }

    /// <summary>A TCP round trip between two threads with blocking sockets.</summary>
    public static double RoundTrip(int bytes)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient(AddressFamily.InterNetwork) { NoDelay = true };
        client.Connect((IPEndPoint)listener.LocalEndpoint);
        using var server = listener.AcceptTcpClient();
        server.NoDelay = true;
        var echo = new Thread(() => server.GetStream().CopyTo(server.GetStream())) { IsBackground = true };
        echo.Start();
        var (stream, message) = (client.GetStream(), new byte[bytes]);
        var mean = MeanOf(_ =>
        {
            stream.Write(message);
            stream.ReadExactly(message);
        });
        client.Client.Shutdown(SocketShutdown.Send);
        echo.Join();
        return mean;
    }

    private static double MeanOf(Action<int> action)
    {
        var watch = new Stopwatch();
        for (var round = 0; round < WarmUpRounds + Rounds; round++)
        {
            if (round == WarmUpRounds)
            {
                watch.Start();
            }

            action(round);
        }

        return watch.Elapsed.TotalMicroseconds / Rounds;
    }

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static extern int SyncData(SafeFileHandle file);
}
