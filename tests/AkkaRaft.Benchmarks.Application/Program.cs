// Arguments: ROLE FILE CONTACT..., where FILE has the process's HOCON. The first contact is the leader, or a region's seed node.
// The process lists its features on standard output, and then takes orders until standard input ends.
using System.Text.Json;
using AkkaRaft;
using AkkaRaft.Benchmarks.Application;

// Keep the log out of the messages to the parent.
await using var output = new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true };
Console.SetOut(Console.Error);
var features = await Roles.StartAsync(Enum.Parse<Role>(args[0]), Raft.LoadConfig(args[1]), args[2..]);
await output.WriteLineAsync(JsonSerializer.Serialize(features.Keys));

// Console.In would block a thread of the pool.
while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
{
    var order = JsonSerializer.Deserialize<Order>(line)!;
    var result = await new Load(order, output).RunAsync(features[order.Feature]);
    await output.WriteLineAsync(JsonSerializer.Serialize(result));
}
