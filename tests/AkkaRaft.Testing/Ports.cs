using System.Net;
using System.Net.Sockets;

namespace AkkaRaft.Testing;

/// <summary>
/// Free loopback ports below the ephemeral range, so that a restarted node finds its port still free. A process locks blocks of ports until
/// it exits, so no other test in any process gets the same port.
/// </summary>
public static class Ports
{
    private const int First = 15_000;
    private const int Last = 32_000;
    private const int BlockSize = 100;

    /// <summary>All runners must see the same locks, and on Linux each has a temporary folder of its own.</summary>
    private static readonly string LockFolder = OperatingSystem.IsLinux() ? "/tmp" : Path.GetTempPath();

    private static readonly Lock Gate = new();
    private static readonly List<FileStream> HeldBlocks = [];
    private static int _next;
    private static int _endOfBlock;

    public static IReadOnlyList<int> Free(int count) => [.. Enumerable.Range(0, count).Select(_ => Take(count: 1, alignment: 1))];

    /// <summary>Consecutive ports. The first one ends in 1.</summary>
    /// <returns>The first.</returns>
    public static int Row(int count) => Take(count + 1, alignment: 10) + 1;

    private static int Take(int count, int alignment)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, BlockSize);
        lock (Gate)
        {
            while (true)
            {
                var first = (_next + alignment - 1) / alignment * alignment;
                _next = first + count;
                if (_next > _endOfBlock)
                {
                    _next = LockBlock();
                    _endOfBlock = _next + BlockSize;
                }
                else if (Enumerable.Range(first, count).All(IsFree))
                {
                    return first;
                }
            }
        }
    }

    /// <summary>The order is random, because the nodes of a run that has just ended may still be stopping.</summary>
    private static int LockBlock()
    {
        foreach (var first in Enumerable.Range(0, (Last - First) / BlockSize).Select(block => First + (block * BlockSize)).Shuffle())
        {
            try
            {
                var path = Path.Combine(LockFolder, $"akkaraft-ports-{first}");
                HeldBlocks.Add(new FileStream(path, FileMode.OpenOrCreate, FileAccess.Read, FileShare.None));
                return first;
            }
            catch (Exception taken) when (taken is IOException or UnauthorizedAccessException)
            {
                // This process, another one or another user has the block.
            }
        }

        throw new InvalidOperationException($"All ports from {First} to {Last} are taken by running tests.");
    }

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
