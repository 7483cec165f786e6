using System.CommandLine;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary><c>akkaraft-chaos throwing</c>: no fault may turn a command that throws into a halt.</summary>
internal static class ThrowingCommand
{
    public static Command Create()
    {
        var minutes = new Option<double>("--minutes") { Description = "How long there are faults.", DefaultValueFactory = _ => 20 };
        var seed = new Option<int>("--seed") { Description = "The source of the faults.", DefaultValueFactory = _ => 1 };
        var subject = new Option<Subject>("--subject") { Description = "A single group, which is the default, or a region." };
        var state = new Option<StateKind>("--state") { Description = "An immutable state, which is the default, or a mutable one." };
        var command = new Command("throwing", "Kills, pauses, restarts and upgrades three hosts while their commands and timers throw.")
        {
            minutes, seed, subject, state,
        };
        command.SetAction(parsed => RunAsync(
            new Variant(parsed.GetValue(subject), parsed.GetValue(state)),
            parsed.GetValue(seed),
            TimeSpan.FromMinutes(parsed.GetValue(minutes))));
        return command;
    }

    private static async Task<int> RunAsync(Variant variant, int seed, TimeSpan time)
    {
        var name = $"throwing-{variant}-{seed}-{DateTime.UtcNow:MMddHHmmss}-{Environment.ProcessId}";
        var folder = Directory.CreateDirectory(Path.Combine("artifacts", name)).FullName;
        Console.WriteLine($"The logs and the data are in {folder}.");
        using var output = new StreamWriter(Path.Combine(folder, "run.log")) { AutoFlush = true };
        using var run = new ThrowingRun(variant, seed, folder, Print);
        var violation = await run.RunAsync(time);
        return violation is null ? 0 : 1;

        void Print(string line)
        {
            Console.WriteLine(line);
            output.WriteLine(line);
        }
    }
}
