using Akka.Actor;
using Akka.Configuration;
using AkkaRaft;
using HoconCounter;

switch (args)
{
    case ["node", var file]:
        await RunNodeAsync(file);
        return 0;
    case ["add", var text, var node] when long.TryParse(text, out var amount):
        return await AddAsync(amount, node) ? 0 : 1;
    default:
        Console.Error.WriteLine("Run 'node FILE' or 'add AMOUNT HOST:PORT'.");
        return 2;
}

static async Task RunNodeAsync(string file)
{
    using var system = ActorSystem.Create("app", Raft.CreateSetup(Raft.LoadConfig(file)));
    var raft = Raft.Start(system, () => new Counter());

    // At Ctrl-C, Akka's coordinated shutdown stops the server gracefully. If the server cannot go on, this throws the cause.
    await Raft.WhenStopped(raft);
    await system.WhenTerminated;
}

static async Task<bool> AddAsync(long amount, string node)
{
    var config = ConfigurationFactory.ParseString("akka.loglevel = ERROR").WithFallback(Raft.ClientConfig);
    using var system = ActorSystem.Create("client", config);
    var raft = system.ActorSelection($"akka.tcp://app@{node}/user/raft");
    try
    {
        var reply = await raft.Ask<Raft.Reply>(new Raft.Propose(new Add(amount)));
        Console.WriteLine(reply switch
        {
            Raft.Committed committed => $"The counter is {committed.Result}.",
            Raft.Rejected rejected => $"It is safe to send it again. {rejected.Message}",
            Raft.Indeterminate doubt => doubt.Message,
            _ => $"{reply}",
        });
        return reply is Raft.Committed;
    }
    catch (AskTimeoutException)
    {
        Console.WriteLine($"{node} has not replied. The command may or may not be committed.");
        return false;
    }
}
