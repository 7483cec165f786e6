using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Nodes;
using AkkaRaft.Soak.Subjects;

namespace AkkaRaft.Soak.Faults;

/// <summary>What a fault does to the nodes, which decides what it can be mixed with.</summary>
internal enum Impact
{
    /// <summary>It breaks links, and can come together with a fault of the nodes.</summary>
    Links,

    /// <summary>It ends no process.</summary>
    Passing,

    /// <summary>It ends processes, and can hit nodes that are still starting.</summary>
    Crash,

    /// <summary>It begins and ends with all nodes healthy, as the guide's procedures do.</summary>
    Procedure,

    /// <summary>The same, and no link breaks meanwhile. The guide promises a rolling deployment only that way.</summary>
    Undisturbed,
}

/// <summary>A kind of fault. When <c>RunAsync</c> returns, it has ended and all nodes have been started.</summary>
internal sealed record Fault(string Name, Impact Impact, Func<Strike, Task> RunAsync);

/// <summary>One occurrence of a fault: what it can use, and its own random generator.</summary>
internal sealed record Strike(string Kind, Subject Subject, Workload Workload, Random Random)
{
    public Cluster Cluster => Subject.Cluster;

    public IReadOnlyList<SoakNode> Members => Cluster.Members;

    /// <summary>Draws a time. Each order of magnitude between the limits is equally likely.</summary>
    public TimeSpan Time(double fromSeconds, double toSeconds) =>
        TimeSpan.FromSeconds(fromSeconds * Math.Pow(toSeconds / fromSeconds, Random.NextDouble()));

    public Task WaitAsync(double fromSeconds, double toSeconds) => Task.Delay(Time(fromSeconds, toSeconds));

    /// <summary>Draws some nodes, in random order.</summary>
    public SoakNode[] Some(int count)
    {
        SoakNode[] all = [.. Members];
        Random.Shuffle(all);
        return all[..count];
    }

    public SoakNode[] All() => Some(Members.Count);

    public SoakNode[] Majority() => Some((Members.Count / 2) + 1);

    public SoakNode Any() => Some(1)[0];

    public async Task<SoakNode> LeaderAsync()
    {
        // This is drawn in any case, so that the later draws do not depend on whether there is a leader.
        var other = Any();
        return await Subject.LeaderAsync() ?? other;
    }

    /// <summary>The leader, two times in three.</summary>
    public async Task<SoakNode> VictimAsync() => Random.Next(3) > 0 ? await LeaderAsync() : Any();

    /// <summary>Runs the fault, and records it for the report.</summary>
    public Task OnAsync(IEnumerable<object> victims, Func<Task> action) =>
        Cluster.Log.DuringAsync(Kind, string.Join(", ", victims), action);
}
