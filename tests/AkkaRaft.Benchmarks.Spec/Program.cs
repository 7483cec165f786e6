using System.Diagnostics;
using System.Globalization;
using AkkaRaft.TestKit;

// Runs three servers with one command in each virtual second, twice: first with a cold JIT, then with a warm one. It takes the number of
// virtual seconds, and prints the real seconds of each run, including the start of its actor system and the checks at its end.
var seconds = int.Parse(args[0], CultureInfo.InvariantCulture);
for (var run = 0; run < 2; run++)
{
    var watch = Stopwatch.StartNew();
    await Task.Run(async () =>
    {
        using var spec = new SteadySpec();
        await spec.RunAsync(seconds);
    });
    Console.WriteLine(watch.Elapsed.TotalSeconds.ToString(CultureInfo.InvariantCulture));
}

internal sealed class SteadySpec() : RaftTestKit(config: "akka { loglevel = OFF, stdout-loglevel = OFF }")
{
    public async Task RunAsync(int seconds)
    {
        var leader = await AwaitLeader();
        for (var second = 0; second < seconds; second++)
        {
            var request = Propose(leader, second);
            await Advance(TimeSpan.FromSeconds(1));
            if (!request.Succeeded)
            {
                throw new InvalidOperationException($"Command {second} has not succeeded: {request.Failure}");
            }
        }
    }
}
