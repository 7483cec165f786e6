// Writes and reads a key through an ActorSelection, twenty times. Start ./run-cluster.sh first, and kill its leader while this runs.
// If the nodes have other ports, pass them as arguments.
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft;
using AkkaRaft.KeyValue;

// Akka.Remote logs a stack trace for each attempt to reach a dead node.
var config = ConfigurationFactory.ParseString("akka.loglevel = OFF").WithFallback(KeyValueConfiguration.ClientConfig);
using var system = ActorSystem.Create("client", config);

string[] ports = args.Length > 0 ? args : ["4051", "4052", "4053"];
var nodes = ports.Select(port => system.ActorSelection($"akka.tcp://akkaraft@127.0.0.1:{port}/user/raft")).ToList();

for (var round = 1; round <= 20; round++)
{
    if (await FindNodeAsync() is not { } node)
    {
        Console.Error.WriteLine("No node answers. Is ./run-cluster.sh running?");
        return 1;
    }

    try
    {
        // Any node will do: a follower forwards the request to the leader.
        Console.WriteLine(Describe(await node.Ask<Raft.Reply>(new Raft.Propose(new SetKey("round", $"{round}")))));
        Console.WriteLine(Describe(await node.Ask<Raft.Reply>(new Raft.Query(new GetKey("round")))));
    }
    catch (AskTimeoutException)
    {
        Console.WriteLine("No reply, so the node has probably died. The write may or may not have happened.");
    }

    await Task.Delay(TimeSpan.FromMilliseconds(500));
}

return 0;

static string Describe(Raft.Reply reply) => reply switch
{
    Raft.Committed { Result: KeyWritten written } => $"Committed at revision {written.Revision}.",
    Raft.Rejected rejected => $"Rejected, so it is safe to send it again. {rejected.Message}",
    Raft.Indeterminate unknown => $"Indeterminate, so read the key to find out. {unknown.Message}",
    Raft.Answered { Result: KeyRead read } => $"round = {read.Entry?.Value}",
    Raft.QueryFailed failed => failed.Message,
    _ => $"{reply}",
};

async Task<ActorSelection?> FindNodeAsync()
{
    foreach (var node in nodes)
    {
        try
        {
            await node.ResolveOne(TimeSpan.FromSeconds(10));
            return node;
        }
        catch (ActorNotFoundException)
        {
            // This node is down. Try the next one.
        }
    }

    return null;
}
