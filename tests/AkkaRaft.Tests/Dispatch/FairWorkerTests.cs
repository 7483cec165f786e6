using System.IO.Pipelines;
using AkkaRaft.Dispatch;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Dispatch;

/// <summary>The worker of TLS handshakes and large JSON responses.</summary>
public sealed class FairWorkerTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly FairWorker _worker = new("worker");

    [Fact]
    public async Task A_burst_from_one_address_stays_out_of_the_thread_pool_and_delays_another_by_one_turn()
    {
        using var release = new ManualResetEventSlim();
        List<string> served = [];
        string[] addresses = ["first", "untrusted", "untrusted", "untrusted", "member"];
        var all = Task.WhenAll(Array.ConvertAll(addresses, address => _worker.RunAsync(address, () =>
        {
            Assert.True(release.Wait(Timeout));
            Assert.False(Thread.CurrentThread.IsThreadPoolThread);
            served.Add(address);
            return Task.CompletedTask;
        })));

        release.Set();

        await all.WaitAsync(Timeout);
        Assert.Equal(["first", "untrusted", "member", "untrusted", "untrusted"], served);
    }

    [Fact]
    public async Task Work_that_waits_or_fails_holds_up_no_other()
    {
        var reply = new TaskCompletionSource();
        var waiting = _worker.RunAsync("slow", () => reply.Task);

        await Assert.ThrowsAsync<IOException>(() => _worker.RunAsync("slow", () => throw new IOException()).WaitAsync(Timeout));
        await _worker.RunAsync("slow", () => Task.CompletedTask).WaitAsync(Timeout);

        Assert.False(waiting.IsCompleted);
        reply.SetResult();
        await waiting.WaitAsync(Timeout);
    }

    [Fact]
    public async Task A_handshake_whose_bytes_arrive_late_continues_in_another_turn()
    {
        var wire = new Pipe();
        await using var stream = new HandshakeStream(wire.Reader.AsStream(), _worker, "caller");
        var handshake = stream.HandshakeAsync(async () =>
        {
            await stream.ReadExactlyAsync(new byte[1]);
            Assert.Equal("worker", Thread.CurrentThread.Name);
        });

        // This turn comes after the handshake's first one, in which it has begun to wait.
        await _worker.RunAsync("caller", () => Task.CompletedTask).WaitAsync(Timeout);
        await wire.Writer.WriteAsync(new byte[1]);

        await handshake.WaitAsync(Timeout);
    }

    [Fact]
    public async Task A_caller_does_not_continue_on_the_thread_of_the_worker()
    {
        using var release = new ManualResetEventSlim();
        var work = _worker.RunAsync("caller", () => Task.FromResult(release.Wait(Timeout)));
        var thread = work.ContinueWith(
            _ => Thread.CurrentThread, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

        release.Set();

        Assert.True((await thread.WaitAsync(Timeout)).IsThreadPoolThread);
    }
}
