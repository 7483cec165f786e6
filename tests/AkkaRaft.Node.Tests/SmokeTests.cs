using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.Node.Tests;

/// <summary>Three processes on SQLite, each with its own HOCON file, and an <see cref="ActorSelection"/> as their client.</summary>
[Trait("Lane", "smoke")]
public sealed class SmokeTests(ITestOutputHelper output) : IAsyncLifetime, IDisposable
{
    /// <summary>Akka.Remote drops a message to a node that is still starting, so each request is repeated after this time.</summary>
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(1);

    private readonly TemporaryFolder _folder = new();
    private readonly List<NodeProcess> _processes = [];
    private readonly ActorSystem _client = ActorSystem.Create(
        "client", ConfigurationFactory.ParseString("akka.loglevel = OFF").WithFallback(KeyValueConfiguration.ClientConfig));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _client.Terminate();
        foreach (var process in _processes)
        {
            await KillAsync(process);
            process.Dispose();
        }
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Three_nodes_keep_a_write_when_their_leader_is_killed()
    {
        List<LocalNode> nodes = [.. ClusterFiles.Write(_folder.Path, Ports.Free(3), _folder.Path, "smoke")];
        nodes.ForEach(Start);
        await AskAsync<Raft.Committed>(nodes[0], new Raft.Propose(new SetKey("before", "1")));
        var leader = await Eventually.GetAsync("a leader", FindLeaderAsync);
        var survivors = nodes.FindAll(node => node != leader.Node);

        await KillAsync(leader);
        await AskAsync<Raft.Committed>(survivors[0], new Raft.Propose(new SetKey("after", "2")));

        foreach (var node in survivors)
        {
            Assert.Equal("1", await ReadAsync(node, "before"));
            Assert.Equal("2", await ReadAsync(node, "after"));
        }
    }

    private static Task KillAsync(NodeProcess process)
    {
        process.Kill();
        return process.WaitForExitAsync(Eventually.Timeout);
    }

    private void Start(LocalNode node) =>
        _processes.Add(Launcher.Start(() => new NodeProcess(node, (name, line) => output.WriteLine($"{name}: {line}"))));

    /// <summary>Returns the leader that all nodes follow, or null.</summary>
    private async Task<NodeProcess?> FindLeaderAsync()
    {
        var replies = await Task.WhenAll(_processes.Select(process => AskAsync<Raft.StatusReply>(process.Node, new Raft.Status())));
        return _processes.Find(process => replies.All(reply => reply.Status.Leader?.Value == process.Node.Name));
    }

    private async Task<string?> ReadAsync(LocalNode node, string key)
    {
        var answer = await AskAsync<Raft.Answered>(node, new Raft.Query(new GetKey(key)));
        return Assert.IsType<KeyRead>(answer.Result).Entry?.Value.Text;
    }

    /// <summary>Repeats an idempotent request until it gets that kind of reply.</summary>
    private Task<TReply> AskAsync<TReply>(LocalNode node, Raft.Request request)
        where TReply : Raft.Reply
    {
        var server = _client.ActorSelection(new RaftMember(default, node.Contact).ContactPath);
        return Eventually.GetAsync($"{node.Name} to reply to {request} with {typeof(TReply).Name}", async () =>
        {
            try
            {
                return await server.Ask<Raft.Reply>(request, AskTimeout) as TReply;
            }
            catch (AskTimeoutException)
            {
                return null;
            }
        });
    }
}
