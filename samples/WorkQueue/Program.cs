// Two workers take jobs from a queue in the key-value store, under a lock. Then one is paused and loses the lock without noticing. Its
// write is refused, because the queue has already seen a newer fencing token. Start a cluster first (akkaraft cluster). Pass the nodes'
// addresses as arguments if they differ from the defaults.
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.KeyValue;

string[] contacts = args.Length > 0 ? args : ["akka.tcp://akkaraft@127.0.0.1:4051", "akka.tcp://akkaraft@127.0.0.1:4052"];
var config = ConfigurationFactory.ParseString("""
    akka.loglevel = WARNING
    akka.actor.provider = remote
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
    """);
using var system = ActorSystem.Create("workers", config.WithKeyValue());
using var store = KeyValueClient.Create(system, contacts);

// The queue is one key: a line with the last token, and a line for each job.
await store.SetAsync("jobs", "0\nresize cat.png\nsend invoice 17\nindex the wiki\nwater the plants");
await Task.WhenAll(WorkAsync("ann"), WorkAsync("bob"));

await store.SetAsync("jobs", "0\nwrite the report");
var paused = await LockAsync("ann");
await store.DeleteAsync(paused.Key); // Simulates the expiry of a paused worker's lease.
await using (var current = await LockAsync("bob"))
{
    Console.WriteLine($"bob: {await TakeAsync(current)}");
    Console.WriteLine($"ann, who was paused: {await TakeAsync(paused)}");
}

await paused.DisposeAsync();

async Task WorkAsync(string worker)
{
    string? job;
    do
    {
        await using var held = await LockAsync(worker);
        job = await TakeAsync(held);
        Console.WriteLine($"{worker}: {job ?? "nothing is left"}");
    }
    while (job is not null);
}

Task<KeyValueLock> LockAsync(string worker) => store.LockAsync("locks/jobs", TimeSpan.FromSeconds(10), worker);

async Task<string?> TakeAsync(KeyValueLock held)
{
    var queue = (await store.GetAsync("jobs"))!;
    var lines = queue.Value.Text.Split('\n');
    if (long.Parse(lines[0]) > held.FencingToken)
    {
        return $"refused because token {held.FencingToken} is older than {lines[0]}";
    }

    // The write succeeds only if the key has not changed since the read above.
    var rest = string.Join('\n', [$"{held.FencingToken}", .. lines.Skip(2)]);
    var written = await store.CompareRevisionAndSetAsync("jobs", queue.Revision, rest);
    return written.Succeeded ? lines.ElementAtOrDefault(1) : "refused because another worker wrote first";
}
