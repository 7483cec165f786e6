using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using AkkaRaft.Sharding;

namespace AkkaRaft.RegionHost;

/// <summary>Carries out the orders of a test or a benchmark inside the host, where a user's callers would be.</summary>
internal sealed class OrderRunner(ActorSystem system, HostSettings settings)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan ShardingTimeout = TimeSpan.FromMinutes(2);

    private RaftRegion Region => field ??= RaftRegion.Get(system);

    public async Task<Outcome> RunAsync(Order order)
    {
        try
        {
            return new Outcome(order.Id, JsonSerializer.SerializeToElement(await ResultOfAsync(order)), Error: null);
        }
        catch (Exception failure)
        {
            return new Outcome(order.Id, JsonSerializer.SerializeToElement(""), $"{failure.GetType().Name}: {failure.Message}");
        }
    }

    private async Task<object> ResultOfAsync(Order order)
    {
        switch (order)
        {
            case GetStatus:
                return await Region.StatusAsync();
            case AddOne add:
                return await AddAsync(add.Entity);
            case SumCounts:
                var counts = Enumerable.Range(0, settings.Entities).Select(number => Region.QueryAsync($"{number}", new Count()));
                return (await Task.WhenAll(counts)).Sum();
            case RunLoad load:
                return await LoadAsync(load);
            case KillAndTime kill:
                return await KillAsync(kill);
            case CountMessages:
                return SentMessages();
            case AwaitReady:
                await (settings.UsesSharding ? AwaitClusterAsync(settings.Seeds.Count) : Region.WhenReadyAsync());
                break;
            case LeaveCluster leave:
                await LeaveAsync(leave);
                break;
            case TouchAllGroups:
                await AddToEachAsync(EntityPerGroup(), callers: 64);
                break;
            case EchoInGroups echo:
                var command = new Echo(new string('x', echo.Bytes));
                await Task.WhenAll(EntityPerGroup().Take(echo.Groups).Select(entity => Region.ProposeAsync(entity, command)));
                break;
            case TouchAllEntities:
                await AddToEachAsync(Enumerable.Range(0, settings.Entities).Select(number => $"{number}"), callers: 256);
                break;
            case SetApplyWait wait:
                Counter.ApplyWaitMilliseconds = wait.Milliseconds;
                break;
            case SetHang { Hangs: true }:
                Counter.Released.Reset();

                // The command ends when the group is released, or with a timeout. Neither matters here.
                _ = Region.ProposeAsync(EntityPerGroup()[Counter.HangingGroup], new Hang());
                break;
            case SetHang:
                Counter.Released.Set();
                break;
        }

        return true;
    }

    private Task<long> AddAsync(string entity) =>
        settings.UsesSharding ? AskShardAsync(entity, 1L, TimeSpan.FromSeconds(30)) : Region.ProposeAsync(entity, new Increment());

    private Task AddToEachAsync(IEnumerable<string> entities, int callers) =>
        Parallel.ForEachAsync(entities, new ParallelOptions { MaxDegreeOfParallelism = callers }, async (id, _) => await AddAsync(id));

    private string RandomEntity(int? avoidedGroup)
    {
        var entity = $"{Random.Shared.Next(settings.Entities)}";
        return avoidedGroup is not null && Region.GroupOf(entity) == avoidedGroup ? RandomEntity(avoidedGroup) : entity;
    }

    private Task<long> AskShardAsync(string entity, object message, TimeSpan timeout) =>
        ClusterSharding.Get(system).ShardRegion(Hosts.RegionName).Ask<long>(new ShardingEnvelope(entity, message), timeout);

    private async Task AwaitClusterAsync(int members)
    {
        while (Cluster.Get(system).State.Members.Count(member => member.Status == MemberStatus.Up) < members)
        {
            await Task.Delay(Interval);
        }
    }

    private async Task LeaveAsync(LeaveCluster leave)
    {
        await AwaitClusterAsync(leave.Members);
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseClusterExiting, "count-leaders", async () =>
        {
            var status = await Region.StatusAsync();
            Console.WriteLine($"It exits with {status.LeadersOn(status.Node)} leaders.");
            return Akka.Done.Instance;
        });

        var cluster = Cluster.Get(system);
        if (leave.IsDowned)
        {
            cluster.Down(cluster.SelfAddress);
        }
        else
        {
            cluster.Leave(cluster.SelfAddress);
        }
    }

    private string[] EntityPerGroup() =>
    [
        .. Enumerable.Range(0, int.MaxValue).Select(number => $"{number}").DistinctBy(Region.GroupOf).Take(Region.Groups)
            .OrderBy(Region.GroupOf),
    ];

    private async Task<LoadResult> LoadAsync(RunLoad load)
    {
        var watch = Stopwatch.StartNew();
        long errors = 0;
        var callers = await Task.WhenAll(Enumerable.Range(0, load.Callers).Select(_ => Task.Run(CallAsync)));
        var times = callers.SelectMany(caller => caller).Order().ToList();
        return new LoadResult(times.Count, errors, watch.Elapsed.TotalSeconds, times.ElementAtOrDefault(times.Count * 99 / 100));

        async Task<List<double>> CallAsync()
        {
            List<double> milliseconds = [];
            while (watch.Elapsed is var begun && begun.TotalSeconds < load.Seconds)
            {
                try
                {
                    await AddAsync(RandomEntity(load.AvoidedGroup));
                    milliseconds.Add((watch.Elapsed - begun).TotalMilliseconds);
                }
                catch (Exception failure) when (failure is RaftRequestException or AskTimeoutException)
                {
                    Interlocked.Increment(ref errors);
                }
            }

            return milliseconds;
        }
    }

    private async Task<double[]> KillAsync(KillAndTime kill)
    {
        var entities = settings.UsesSharding ? [await FindShardedAsync(kill.Port)] : await FindLedAsync(kill.Port);
        using var victim = Process.GetProcessById(kill.Process);
        var watch = Stopwatch.StartNew();
        victim.Kill();

        // The signal takes a moment. The victim must not answer these commands.
        await Task.Delay(Interval);
        return await Task.WhenAll(entities.Select(async entity =>
        {
            await (settings.UsesSharding ? AskUntilAnsweredAsync(entity) : AddAsync(entity));
            return watch.Elapsed.TotalSeconds;
        }));
    }

    private async Task<string[]> FindLedAsync(int port)
    {
        var status = await Region.StatusAsync();
        var victim = status.Nodes.Single(node => node.Address == Hosts.AddressOf(port)).Id;
        var entities = EntityPerGroup();
        return [.. status.EntityGroups.Where(group => group.Leader == victim).Select(group => entities[group.Number])];
    }

    private async Task<string> FindShardedAsync(int port)
    {
        var number = 0;
        while (await AskShardAsync($"{number}", PersistentCounter.Where, ShardingTimeout) != port)
        {
            number++;
        }

        return $"{number}";
    }

    /// <summary>Sharding drops the messages for a dead node, so they must be sent again.</summary>
    private async Task AskUntilAnsweredAsync(string entity)
    {
        var answered = new TaskCompletionSource();
        for (var waited = Stopwatch.StartNew(); !answered.Task.IsCompleted && waited.Elapsed < ShardingTimeout;)
        {
            _ = AskShardAsync(entity, 1L, ShardingTimeout)
                .ContinueWith(_ => answered.TrySetResult(), default, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
            await Task.WhenAny(answered.Task, Task.Delay(10 * Interval));
        }

        await answered.Task.WaitAsync(TimeSpan.Zero);
    }

    private static long SentMessages()
    {
        long sent = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "raft.region.messages")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => sent = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return sent;
    }
}
