using System.Collections;
using System.IO.Pipes;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Akka.Actor;

namespace AkkaRaft.Testing;

/// <summary>
/// Measures the <see cref="Footprint"/> of nodes from the inside. The runtime loads it into them as a startup hook, so the product needs
/// no code for that. It reads private fields, and ends the node if one is missing.
/// </summary>
public sealed class ProcessProbe : IDisposable
{
    private const string FolderVariable = "AKKARAFT_PROBE_FOLDER";
    private const BindingFlags AnyField = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    private readonly TemporaryFolder _folder = new();

    /// <summary>The environment variables that a node needs.</summary>
    public Dictionary<string, string> Variables => new()
    {
        ["DOTNET_STARTUP_HOOKS"] = typeof(ProcessProbe).Assembly.Location,
        [FolderVariable] = _folder.Path,
    };

    public async Task<Footprint> MeasureAsync(int process)
    {
        using var deadline = new CancellationTokenSource(Eventually.Timeout);
        await using var pipe = new NamedPipeClientStream(".", Path.Combine(_folder.Path, $"{process}"), PipeDirection.In);
        await pipe.ConnectAsync(deadline.Token);
        return (await JsonSerializer.DeserializeAsync<Footprint>(pipe, cancellationToken: deadline.Token))!;
    }

    public void Dispose() => _folder.Dispose();

    internal static void Serve()
    {
        var path = Path.Combine(Environment.GetEnvironmentVariable(FolderVariable)!, $"{Environment.ProcessId}");
        while (true)
        {
            using var pipe = new NamedPipeServerStream(path, PipeDirection.Out);
            pipe.WaitForConnection();
            JsonSerializer.Serialize(pipe, Measure());
        }
    }

    private static Footprint Measure()
    {
        var cpuBefore = Environment.CpuUsage.TotalTime;

        // Akka has no list of its systems, but this table of AkkaRaft has each that runs a server.
        var table = (IEnumerable)typeof(Raft).Assembly.GetType("AkkaRaft.Transport.DialResults")!.GetField("BySystem", AnyField)!
            .GetValue(null)!;
        var system = (ExtendedActorSystem)Field(table.Cast<object>().Single(), "key")!;
        var actors = CountActors(system.Provider.RootGuardian);
        var timers = Timer.ActiveCount + CancellationsOf(system.Scheduler).Count(each => each is not { IsCancellationRequested: true });
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect();
        var heap = GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes;
        return new Footprint(actors, timers, heap, cpuBefore, Environment.CpuUsage.TotalTime);
    }

    private static int CountActors(IActorRef actor) => 1 + (actor is ActorRefWithCell parent ? parent.Children.Sum(CountActors) : 0);

    /// <summary>Returns the cancellation of each timer, or null for one that has none.</summary>
    private static List<ICancelable?> CancellationsOf(IScheduler scheduler)
    {
        List<ICancelable?> found = [];
        if (scheduler is HashedWheelTimerScheduler)
        {
            foreach (var bucket in (IEnumerable)Field(scheduler, "_wheel")!)
            {
                for (var timer = Field(bucket, "_head"); timer is not null; timer = Field(timer, "Next"))
                {
                    found.Add((ICancelable?)Field(timer, "Cancellation"));
                }
            }

            return found;
        }

        lock (Field(scheduler, "_gate")!)
        {
            foreach (ITuple item in (IEnumerable)Property(Field(scheduler, "_queue")!, "UnorderedItems")!)
            {
                found.Add((ICancelable?)Property(item[0]!, "Cancelable"));
            }
        }

        return found;
    }

    private static object? Field(object owner, string name) => owner.GetType().GetField(name, AnyField)!.GetValue(owner);

    private static object? Property(object owner, string name) => owner.GetType().GetProperty(name)!.GetValue(owner);
}
