using AkkaRaft.Soak.Subjects;

namespace AkkaRaft.Soak.Load;

/// <summary>Clients that each send one request after the other, and record the replies.</summary>
internal sealed class Workload : IAsyncDisposable
{
    public const int Clients = 16;
    public const string ClientPrefix = "client";

    /// <summary>The pauses leave a small machine enough time for the starts and the repairs.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(200);

    /// <summary>A refusal can come at once, so a client waits before its next request.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(200);

    private readonly Subject _subject;
    private readonly Registers _registers;
    private readonly Background[] _clients;

    /// <summary>The value of each client's last acknowledged write. Later requests have higher values.</summary>
    private readonly long[] _writes = new long[Clients];

    private long _lastValue;

    public Workload(Subject subject, Registers registers)
    {
        _subject = subject;
        _registers = registers;
        _clients = [.. Enumerable.Range(0, Clients).Select(client => new Background(Log, stop => RunAsync(client, stop)))];
    }

    private RunLog Log => _subject.Cluster.Log;

    /// <summary>Waits until each client has had another write acknowledged.</summary>
    public Task AwaitAnswersAsync()
    {
        long[] before = [.. _writes];
        return _subject.Cluster.UntilAsync("an acknowledged write of each client", () =>
        {
            var waiting = Enumerable.Range(0, Clients).Count(client => Volatile.Read(ref _writes[client]) == before[client]);
            return Task.FromResult(waiting == 0 ? null : $"{waiting} clients have had none");
        });
    }

    /// <summary>Waits until a write that begins after this call is acknowledged.</summary>
    public Task AwaitNewWriteAsync()
    {
        var lastValue = Interlocked.Read(ref _lastValue);
        return _subject.Cluster.UntilAsync("a new write", () =>
        {
            var hasSucceeded = Enumerable.Range(0, Clients).Any(client => Volatile.Read(ref _writes[client]) > lastValue);
            return Task.FromResult(hasSucceeded ? null : "none was acknowledged");
        });
    }

    /// <summary>Waits for the requests that are in progress, and sends no others. It may be called again.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));

    private async Task RunAsync(int client, CancellationToken stop)
    {
        var name = $"{ClientPrefix}{client + 1}";
        var random = new Random(unchecked((_subject.Cluster.Options.Seed * Clients) + client));
        while (true)
        {
            var register = _registers.Enter(random);
            var request = Draw(random, register);
            var reply = await SendAsync(name, register, request);
            if (reply.Outcome == Outcome.Answered && request.Kind == RequestKind.Write)
            {
                Volatile.Write(ref _writes[client], request.Value);
            }

            await Task.Delay(reply.Outcome == Outcome.Answered ? LongestPause * random.NextDouble() : Backoff, stop);
        }
    }

    private Request Draw(Random random, Register register)
    {
        var key = register.Key;
        var value = Interlocked.Increment(ref _lastValue);

        // This needs the last fix or the next one. So both old and new nodes get the command that a deployment fixes.
        var fixes = _subject.Cluster.Build.Fixes + random.Next(2);
        return random.Next(100) switch
        {
            < 35 => new Request(key, RequestKind.Read),
            < 70 => new Request(key, RequestKind.Write, value),
            < 74 => new Request(key, RequestKind.Write, value, NeedsFixes: fixes),
            < 77 => new Request(key, RequestKind.Delete),
            _ => new Request(key, RequestKind.CompareAndSet, value, LastSeen(register)),
        };
    }

    private static long LastSeen(Register register)
    {
        var last = register.History.Operations.LastOrDefault(operation => !operation.IsPending);
        return last is null ? 0 : last.Input.ApplyTo(last.Output).Value;
    }

    private async Task<Reply> SendAsync(string client, Register register, Request request)
    {
        var call = register.History.Call(client, request, Log.Now);
        var reply = await _subject.SendAsync(request);
        if (reply.Outcome == Outcome.Answered)
        {
            register.History.Return(call, reply.Before, Log.Now);
        }
        else if (reply.Outcome != Outcome.Indeterminate || request.Kind == RequestKind.Read)
        {
            register.History.Discard(call);
        }

        _registers.Leave(register, reply);
        if (reply.Outcome == Outcome.Failed && request.NeedsFixes == 0)
        {
            Log.Fail($"'{request}' failed, but it does not throw: {reply.Reason}");
        }

        if (reply.Outcome == Outcome.Answered && request.NeedsFixes > _subject.Cluster.Build.Fixes)
        {
            Log.Fail($"'{request}' was acknowledged, but it throws in every build.");
        }

        if (reply.Before == Content.Spoiled)
        {
            Log.Fail($"'{request}' found the trace of a command that has failed.");
        }

        return reply;
    }
}
