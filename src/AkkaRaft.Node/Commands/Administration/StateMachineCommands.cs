using System.CommandLine;
using System.Text.Json;

namespace AkkaRaft.Node.Commands.Administration;

internal static class StateMachineCommands
{
    public static Command CreateSkip()
    {
        var entry = Numbers.Argument("ENTRY", "The entry's index, from akkaraft status.", 1, long.MaxValue);
        var command = new Command("skip", "Permanently skips an entry that the state machine cannot apply, on all servers.") { entry };
        return Decide(command, async (client, parsed, cancellation) =>
        {
            var index = parsed.GetValue(entry);
            await client.SkipEntryAsync(new Core.LogIndex(index), cancellation);
            return (new { skipped = index }, $"Entry {index} is skipped.");
        });
    }

    public static Command CreateActivate()
    {
        var version = Numbers.Argument("VERSION", "The version; every member's program must support it.", 1, int.MaxValue);
        var command = new Command("activate", "Activates a version of the state machine's rules on all servers.") { version };
        return Decide(command, async (client, parsed, cancellation) =>
        {
            var rules = parsed.GetValue(version);
            await client.ActivateRulesAsync(rules, cancellation);
            return (new { activated = rules }, $"Version {rules} of the rules is active.");
        });
    }

    private static Command Decide(
        Command command, Func<RaftClient, ParseResult, CancellationToken, Task<(object Json, string Text)>> decide)
    {
        var options = new ClientOptions().AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var session = options.StartSession(parsed);
            var (json, text) = await decide(session.Client, parsed, cancellation);
            Console.WriteLine(options.Json(parsed) ? JsonSerializer.Serialize(json) : text);
            return ExitCodes.Success;
        });
        return command;
    }
}
