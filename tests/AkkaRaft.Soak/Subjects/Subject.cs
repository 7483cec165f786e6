using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Nodes;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaRaft.Soak.Subjects;

/// <summary>
/// What is tested, as its application and its operator see it. Each subject offers the same registers. The application runs in this
/// process, with a client's certificate.
/// </summary>
internal abstract class Subject(Cluster cluster) : IAsyncDisposable
{
    private IHost? _application;

    public Cluster Cluster => cluster;

    protected IServiceProvider Services => _application!.Services;

    protected ActorSystem System => Services.GetRequiredService<ActorSystem>();

    /// <summary>The options that choose the state machine in a command of <c>akkaraft</c>.</summary>
    protected virtual string[] Selection => [];

    public static Subject Create(Cluster cluster) => cluster.Options.Subject switch
    {
        SubjectKind.Store => new StoreSubject(cluster),
        SubjectKind.Group => new GroupSubject(cluster),
        SubjectKind.Region => new RegionSubject(cluster),
        _ => new PersistenceSubject(cluster),
    };

    /// <summary>Starts the nodes and the application, and waits until all are healthy.</summary>
    public async Task StartAsync(string? restoreFrom)
    {
        for (var node = 0; node < cluster.Options.Nodes; node++)
        {
            cluster.Add();
        }

        if (restoreFrom is null)
        {
            cluster.Start(cluster.Members);
        }
        else
        {
            await RestoreAsync(restoreFrom);
        }

        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILoggerProvider>(_ => new FileLogger(cluster.FileOf("application.log"), cluster.Log));

        // The host's usual lifetime would intercept Ctrl-C.
        builder.Services.AddSingleton<IHostLifetime, RunLifetime>();
        builder.Services.AddAkka("application", akka =>
        {
            akka.WithRemoting("127.0.0.1", 0);
            NodeHostCommand.Secure(akka, cluster.Tls.Folder, TestTls.App);
            Configure(akka);
        });
        AddServices(builder.Services);
        _application = builder.Build();
        await _application.StartAsync();
        await AwaitHealthAsync();
    }

    /// <summary>Sends a request once.</summary>
    /// <exception cref="SoakFailure">There was no reply, although each client has a timeout.</exception>
    public async Task<Reply> SendAsync(Request request)
    {
        var reply = ExecuteAsync(request);
        await ((Task)reply).WaitAsync(Cluster.Timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reply.IsCompleted ? await reply : throw new SoakFailure($"'{request}' has had no reply for {Cluster.Timeout}.");
    }

    /// <summary>Sends a request until it is answered.</summary>
    public async Task<Content> RepeatAsync(Request request)
    {
        var deadline = cluster.Log.Now + Cluster.Timeout;
        while (true)
        {
            var reply = await SendAsync(request);
            if (reply.Outcome == Outcome.Answered)
            {
                return reply.Before;
            }

            if (cluster.Log.Now > deadline)
            {
                throw new SoakFailure($"'{request}' was not answered, although all faults have ended: {reply}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200));
        }
    }

    /// <summary>Waits until each node is a voter that has caught up, and reports no problem.</summary>
    public async Task AwaitHealthAsync()
    {
        await cluster.UntilAsync("all nodes to be healthy", ProblemAsync);
        foreach (var node in cluster.Members)
        {
            node.MayStop = node == cluster.Damaged;
        }
    }

    /// <summary>Runs a command of <c>akkaraft</c> against some nodes. Returns its output if it fails, and otherwise null.</summary>
    public Task<string?> OperateAsync(IEnumerable<SoakNode> contacts, params string[] command) => Akkaraft.RunAsync(
        cluster, [.. command, .. Selection, .. cluster.Tls.Options(), .. contacts.SelectMany(node => new[] { "--contact", node.Address })]);

    /// <summary>Sends a request of a flood, which costs the servers much and changes no register. Returns whether it succeeds.</summary>
    public abstract Task<bool> SendCostlyAsync(int number);

    /// <summary>Passes each change to the callback, from the first on.</summary>
    public abstract Task FollowAsync(Action<string, Content> onChange, CancellationToken stop);

    /// <summary>Starts periodic timers, if the subject has any. Nobody starts them again, so one that a fault loses stays lost.</summary>
    public virtual Task StartTimersAsync() => Task.CompletedTask;

    /// <summary>Waits until each of those timers has fired again.</summary>
    public virtual Task AwaitTimersAsync() => Task.CompletedTask;

    /// <summary>Returns the node that leads, or that leads the most groups. It is null if that cannot be found out quickly.</summary>
    public abstract Task<SoakNode?> LeaderAsync();

    /// <summary>Waits until each group has a leader, if the subject has several. A write shows that only for its own group.</summary>
    public virtual Task AwaitLeadersAsync() => Task.CompletedTask;

    /// <summary>Describes where the replicas are. A restart must not change that.</summary>
    public abstract Task<string> PlacementAsync();

    /// <summary>Returns the fingerprint of the build that the leader, or some node, reports.</summary>
    public abstract Task<string> FingerprintAsync();

    /// <summary>Asks once for a transfer of leadership. It may fail.</summary>
    public abstract Task TransferAsync(SoakNode target);

    /// <summary>Makes a node a member, after it has started with <c>Join</c>.</summary>
    public abstract Task AdmitAsync(SoakNode node);

    /// <summary>Ends the membership of a node, which may be running or gone.</summary>
    public abstract Task ExpelAsync(SoakNode node);

    public virtual async ValueTask DisposeAsync()
    {
        if (_application is not null)
        {
            await _application.StopAsync();
            _application.Dispose();
        }
    }

    protected abstract void Configure(AkkaConfigurationBuilder akka);

    protected virtual void AddServices(IServiceCollection services)
    {
    }

    protected abstract Task<Reply> ExecuteAsync(Request request);

    /// <summary>Says what is not healthy, or returns null.</summary>
    protected abstract Task<string?> ProblemAsync();

    /// <summary>Starts all nodes, and the first from a backup.</summary>
    protected virtual Task RestoreAsync(string backup)
    {
        var first = cluster.Members[0];
        cluster.Start(first, cluster.SettingsOf(first) with { RestoreFrom = backup });
        cluster.Start(cluster.Members.Skip(1));
        return Task.CompletedTask;
    }

    private sealed class RunLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
