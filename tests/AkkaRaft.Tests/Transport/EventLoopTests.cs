using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Akka.Remote.Transport;
using AkkaRaft.Transport;
using Google.Protobuf;

namespace AkkaRaft.Tests.Transport;

/// <summary>The loop's thread, a connection on it, and the bytes between them.</summary>
[Trait("Lane", "ci")]
public sealed class EventLoopTests : IDisposable
{
    private const int MaxFrameBytes = 1000;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly EventLoop _loop = new("loop-of-a-spec");

    public void Dispose() => _loop.Shutdown();

    [Fact]
    public async Task Work_from_many_senders_runs_once_on_one_thread_in_each_senders_order()
    {
        var ran = new List<(int Giver, int Number)>();
        var threads = new HashSet<int>();

        await Task.WhenAll(Enumerable.Range(0, 4).Select(giver => Task.Run(() =>
        {
            for (var number = 0; number < 5000; number++)
            {
                var mine = (giver, number);
                _loop.Execute(new ActionRunnable(() =>
                {
                    threads.Add(Environment.CurrentManagedThreadId);
                    ran.Add(mine);
                }));
            }
        })));
        await DoneAsync();

        Assert.Single(threads);
        Assert.Equal(20_000, ran.Count);
        Assert.All(ran.GroupBy(run => run.Giver), runs => Assert.Equal(Enumerable.Range(0, 5000), runs.Select(run => run.Number)));
    }

    [Fact]
    public async Task Work_queued_before_the_shutdown_runs_and_new_work_is_refused()
    {
        var ran = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var release = new ManualResetEventSlim();
        _loop.Execute(new ActionRunnable(() => release.Wait(Timeout)));
        _loop.Execute(new ActionRunnable(ran.SetResult));
        _loop.Shutdown();
        release.Set();

        await ran.Task.WaitAsync(Timeout);
        Assert.Throws<RejectedExecutionException>(() => _loop.Execute(new ActionRunnable(() => { })));
    }

    [Fact]
    public async Task Fragmented_frames_are_reassembled_and_coalesced_ones_are_split()
    {
        var (near, far) = await PairAsync();
        var received = new Received();
        Connected(near, received);

        var bytes = new List<byte>();
        foreach (var length in new[] { 3, 0, MaxFrameBytes, 1 })
        {
            bytes.AddRange(BitConverter.GetBytes(length));
            bytes.AddRange(Enumerable.Repeat((byte)length, length));
        }

        await far.SendAsync(bytes.ToArray());
        foreach (var single in bytes)
        {
            await far.SendAsync(new[] { single });
        }

        var frames = await received.FramesAsync(8);
        Assert.Equal([3, 0, MaxFrameBytes, 1, 3, 0, MaxFrameBytes, 1], frames.Select(frame => frame.Length));
        Assert.All(frames, frame => Assert.All(frame, each => Assert.Equal((byte)frame.Length, each)));
    }

    [Fact]
    public async Task A_flood_waits_in_the_socket_until_the_loop_has_worked_off_the_last_read()
    {
        const int frames = 50_000;
        const int frameBytes = 128;
        var (near, far) = await PairAsync();
        var busy = new BusyListener(_loop, frames);
        Connected(near, busy);
        var flood = new byte[frames * frameBytes];
        for (var start = 0; start < flood.Length; start += frameBytes)
        {
            flood[start] = frameBytes - sizeof(int);
        }

        await using var stream = new NetworkStream(far, ownsSocket: true);
        await stream.WriteAsync(flood).AsTask().WaitAsync(Timeout);

        // A read may also complete the frame that the previous one has begun.
        Assert.InRange(await busy.LongestBacklog.WaitAsync(Timeout), 1, (LoopStream.BytesPerPoll / frameBytes) + 1);
    }

    [Fact]
    public async Task A_connection_is_read_although_the_loop_never_runs_out_of_work()
    {
        var (near, far) = await PairAsync();
        var received = new Received();
        Connected(near, received);
        KeepBusy();

        await using var stream = new NetworkStream(far, ownsSocket: true);
        for (var round = 1; round <= 3; round++)
        {
            await stream.WriteAsync(new byte[100 * sizeof(int)]);
            await received.FramesAsync(100);
        }

        void KeepBusy() => _loop.TryExecute(new ActionRunnable(KeepBusy));
    }

    [Fact]
    public async Task A_full_connection_reports_it_and_resumes_when_the_peer_reads()
    {
        var (near, far) = await PairAsync();
        var connection = Connected(near, new Received(), maxFrameBytes: 1 << 20);
        var frame = ByteString.CopyFrom(new byte[1 << 20]);
        var written = 0;
        while (connection.Write(frame))
        {
            written++;
        }

        // Fifteen frames and their lengths leave no room for a sixteenth in 16 MiB, and the socket may have taken some.
        Assert.InRange(written, 15, 64);
        await DoneAsync();

        var left = written * (sizeof(int) + (1L << 20));
        for (var buffer = new byte[1 << 20]; left > 0;)
        {
            left -= await far.ReceiveAsync(buffer).WaitAsync(Timeout);
        }

        Assert.Equal(0, left);
        Assert.True(connection.Write(ByteString.CopyFromUtf8("more")));
        Assert.Equal(sizeof(int) + 4, await far.ReceiveAsync(new byte[100]).WaitAsync(Timeout));
    }

    [Fact]
    public async Task A_client_that_takes_no_replies_is_not_read_until_it_does()
    {
        var (near, far) = await PairAsync();
        var received = new Received();
        var connection = Connected(near, received, maxFrameBytes: 1 << 20);
        connection.PausesForReplies = true;
        var left = 0L;
        while (connection.Write(ByteString.CopyFrom(new byte[1 << 20])))
        {
            left += sizeof(int) + (1 << 20);
        }

        // A read that has begun takes the first request. The loop polls after each of the others.
        for (var round = 0; round < 20; round++)
        {
            await far.SendAsync(new byte[sizeof(int)]);
            await DoneAsync();
            await DoneAsync();
        }

        Assert.True(near.Available > 0);
        for (var buffer = new byte[1 << 20]; left > 0;)
        {
            left -= await far.ReceiveAsync(buffer).WaitAsync(Timeout);
        }

        await received.FramesAsync(20);
    }

    [Fact]
    public async Task A_closed_connection_drops_the_handshake_so_that_Akka_sees_its_end_and_refuses_later_frames()
    {
        var (near, far) = await PairAsync();
        var received = new Received();
        var connection = Connected(near, received);
        far.Dispose();

        await received.End.WaitAsync(Timeout);
        Assert.True(connection.Write(ByteString.CopyFromUtf8("handshake")));
        Assert.False(connection.Write(ByteString.CopyFromUtf8("late")));
    }

    [Fact]
    public async Task Data_written_before_the_close_arrives()
    {
        var (near, far) = await PairAsync();
        var connection = Connected(near, new Received());
        connection.Write(ByteString.CopyFromUtf8("last"));
        connection.Disassociate("the spec ends", NoLogger.Instance);

        var bytes = new byte[100];
        Assert.Equal(8, await far.ReceiveAsync(bytes).WaitAsync(Timeout));
        Assert.Equal(0, await far.ReceiveAsync(bytes).WaitAsync(Timeout));
    }

    [Fact]
    public void A_queue_returns_its_bytes_in_order()
    {
        var random = new Random(7);
        var queue = new ByteQueue();
        var expected = new Queue<byte>();
        for (var step = 0; step < 3000; step++)
        {
            var added = new byte[random.Next(3000)];
            random.NextBytes(added);
            added.CopyTo(queue.Append(added.Length));
            Array.ForEach(added, expected.Enqueue);

            var count = random.Next(step % 100 == 0 ? queue.Count + 1 : Math.Min(queue.Count, 3000) + 1);
            Assert.True(queue.Bytes.Span[..count].SequenceEqual(expected.Take(count).ToArray()));
            queue.Discard(count);
            for (var taken = 0; taken < count; taken++)
            {
                expected.Dequeue();
            }
        }

        Assert.Equal(expected.ToArray(), queue.Bytes.ToArray());
    }

    private static async Task<(Socket Near, Socket Far)> PairAsync()
    {
        using var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var near = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        near.Connect(listener.LocalEndPoint!);
        near.Blocking = false;
        return (near, await listener.AcceptAsync());
    }

    private TcpConnection Connected(Socket socket, IHandleEventListener listener, int maxFrameBytes = MaxFrameBytes)
    {
        var address = new Address("tcp", "spec", "127.0.0.1", 1);
        var connection = new TcpConnection(socket, _loop, maxFrameBytes, address, address, NoLogger.Instance);
        connection.Open();
        connection.ReadHandlerSource.SetResult(listener);
        return connection;
    }

    /// <summary>Completes when all work that is now queued on the loop has run.</summary>
    private Task DoneAsync()
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _loop.Execute(new ActionRunnable(done.SetResult));
        return done.Task.WaitAsync(Timeout);
    }

    private sealed class Received : IHandleEventListener
    {
        private readonly System.Threading.Channels.Channel<ByteString> _frames = System.Threading.Channels.Channel.CreateUnbounded<ByteString>();
        private readonly TaskCompletionSource _end = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task End => _end.Task;

        public void Notify(IHandleEvent ev)
        {
            if (ev is InboundPayload payload)
            {
                _frames.Writer.TryWrite(payload.Payload);
            }
            else if (ev is Disassociated)
            {
                _end.SetResult();
            }
        }

        public async Task<IReadOnlyList<ByteString>> FramesAsync(int count)
        {
            var frames = new List<ByteString>();
            while (frames.Count < count)
            {
                frames.Add(await _frames.Reader.ReadAsync().AsTask().WaitAsync(Timeout));
            }

            return frames;
        }
    }

    /// <summary>Handles each frame in several work items, like the chain of actors that a request passes.</summary>
    private sealed class BusyListener(EventLoop loop, int frames) : IHandleEventListener
    {
        private const int Steps = 8;

        private readonly TaskCompletionSource<int> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _arrived;
        private int _handled;
        private int _longestBacklog;

        public Task<int> LongestBacklog => _done.Task;

        public void Notify(IHandleEvent ev)
        {
            if (ev is InboundPayload)
            {
                _arrived++;
                _longestBacklog = Math.Max(_longestBacklog, _arrived - _handled);
                Work(Steps);
            }
        }

        private void Work(int left)
        {
            if (left > 0)
            {
                loop.TryExecute(new ActionRunnable(() => Work(left - 1)));
                return;
            }

            _handled++;
            if (_handled == frames)
            {
                _done.SetResult(_longestBacklog);
            }
        }
    }
}
