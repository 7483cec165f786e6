using System.CommandLine;
using System.Text.Json;

namespace AkkaRaft.Node.Commands.Keys;

internal static class WatchCommand
{
    public static Command Create()
    {
        var prefix = KeyArguments.Prefix();
        var from = Numbers.Option(
            "--from", "The revision to start from, past or future (default: only new events).", 1, long.MaxValue);
        var count = Numbers.Option("--count", "Stop after N events.", 1, long.MaxValue);
        var command = new Command(
            "watch", "Prints changes to the keys with a prefix, each event once and in order, until Ctrl-C.") { prefix, from, count };
        var options = new ClientOptions().AddTo(command);
        command.SetAction((parsed, _) => RunAsync(
            options, parsed, parsed.GetValue(prefix) ?? "", parsed.GetValue(from) ?? 0, parsed.GetValue(count) ?? long.MaxValue));
        return command;
    }

    private static async Task<int> RunAsync(ClientOptions options, ParseResult parsed, string prefix, long from, long count)
    {
        using var interrupts = new Interrupts();
        await using var session = options.StartSession(parsed);
        var json = options.Json(parsed);
        try
        {
            await foreach (var happened in session.KeyValue.WatchAsync(prefix, from, interrupts.Token))
            {
                Console.WriteLine(json ? JsonSerializer.Serialize(KeyOutput.ToJson(happened)) : KeyOutput.ToLine(happened));
                if (--count <= 0)
                {
                    break;
                }
            }
        }
        catch (OperationCanceledException) when (interrupts.Token.IsCancellationRequested)
        {
            return ExitCodes.Success;
        }

        return ExitCodes.Success;
    }
}
