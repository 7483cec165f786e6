using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using AkkaRaft.Diagnostics;
using AkkaRaft.Node.Commands.Administration;
using AkkaRaft.Node.Commands.Import;
using AkkaRaft.Node.Commands.Keys;
using AkkaRaft.Node.Commands.Monitoring;
using AkkaRaft.Node.Errors;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Commands;

/// <summary>Runs a command. A failure prints one line to standard error and returns one of the <see cref="ExitCodes"/>.</summary>
internal static class CommandLine
{
    private const string Description = """
        Operates a Raft cluster in your own host. Name its actor system and one of its nodes:
          akkaraft status --contact app@127.0.0.1:5001
        Also runs a durable, linearizable key-value store: see node, cluster, set and get.
        """;

    public static Task<int> RunAsync(string[] arguments) => RunAsync(arguments, Console.Error);

    public static async Task<int> RunAsync(string[] arguments, TextWriter errors)
    {
        try
        {
            var parsed = Parse(arguments.Length == 0 ? ["--help"] : arguments);
            if ((ArgumentChecks.WhyAmbiguous(parsed, arguments) ?? WhyWrong(parsed, arguments)) is { } why)
            {
                return Fail(errors, why, ExitCodes.WrongUse);
            }

            var exitCode = await parsed.InvokeAsync(
                new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null });
            return arguments.Length == 0 ? ExitCodes.WrongUse : exitCode;
        }
        catch (Exception failure)
            when (failure is NodeException or TlsFileException or RaftConfigurationException)
        {
            return Fail(errors, failure.Message, (failure as NodeException)?.ExitCode ?? ExitCodes.WrongUse);
        }
        catch (RaftJournalException failure)
        {
            return Fail(errors, failure.Message, ExitCodes.Failure);
        }
        catch (DataDamagedException damage)
        {
            return Fail(errors, $"{damage.Message} {DataDamagedException.Advice}", ExitCodes.Failure);
        }
        catch (Exception error)
        {
            // An unhandled exception is a bug. Print one line instead of a stack trace.
            var at = new System.Diagnostics.StackTrace(error).GetFrame(0)?.GetMethod();
            var what = $"{error.GetType().Name} in {at?.DeclaringType?.Name}.{at?.Name} ({error.Message})";

            // Any value may be a secret, so print only the names of commands and options.
            var quoted = string.Join(' ', arguments.Select(argument => NamesIn(Root()).Contains(argument) ? $"'{argument}'" : "***"));
            return Fail(errors, $"internal error, please report it: {what} for the arguments {quoted}", ExitCodes.InternalError);
        }
    }

    // A value may start with @, which would name a response file, or with -v, which would be that option and its value.
    public static ParseResult Parse(string[] words) =>
        Root().Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false });

    // A RootCommand would use the assembly name, which differs from the program name.
    private static Command Root() =>
        new("akkaraft", Description)
        {
            NodeCommand.Create(),
            ClusterCommand.Create(),
            KeyValueCommands.CreateSet(),
            KeyValueCommands.CreateGet(),
            KeyValueCommands.CreateDelete(),
            KeyValueCommands.CreateCompare(),
            KeyValueCommands.CreateList(),
            KeyValueCommands.CreateWatch(),
            LeaseCommand.Create(),
            SpaceCommands.CreateCompact(),
            SpaceCommands.CreateLimits(),
            StatusCommand.Create(),
            GroupsCommand.Create(),
            LogCommand.Create(),
            EndpointCommand.Create(),
            FormCommand.Create(),
            MemberCommand.Create(),
            AdministrationCommands.CreateTransfer(),
            AdministrationCommands.CreateSkip(),
            AdministrationCommands.CreateResync(),
            AdministrationCommands.CreateRelease(),
            AdministrationCommands.CreateActivate(),
            HandlerCommand.Create(),
            SnapshotCommands.CreateSnapshot(),
            SnapshotCommands.CreateBackup(),
            RecoveryCommands.CreateRestore(),
            RecoveryCommands.CreateRecover(),
            ImportCommand.Create(),
            InspectCommand.Create(),

            // The default aliases include /h and /?, which are valid keys.
            new HelpOption("--help", "-h") { Recursive = true },
            new VersionOption(),
        };

    private static IEnumerable<string> NamesIn(Command command) =>
        [command.Name, .. command.Options.Select(option => option.Name), .. command.Subcommands.SelectMany(NamesIn)];

    private static string? WhyWrong(ParseResult parsed, string[] arguments)
    {
        if (parsed.Errors.Count == 0)
        {
            return null;
        }

        var commands = parsed.RootCommandResult.Command.Subcommands;
        if (!arguments[0].StartsWith('-') && commands.All(command => command.Name != arguments[0]))
        {
            return $"Unknown command '{arguments[0]}'. The commands are: {string.Join(", ", commands.Select(child => child.Name))}.";
        }

        var greedy = parsed.CommandResult.Children.OfType<OptionResult>()
            .FirstOrDefault(option => option.Option.AllowMultipleArgumentsPerToken && option.Tokens.Count > 1);
        var hint = greedy is null ? "" : $" {greedy.Option.Name} takes all arguments up to the next option, so put it last.";
        return $"{parsed.Errors[0].Message}{hint} {UsageOf(parsed.CommandResult)}";
    }

    private static string UsageOf(CommandResult result)
    {
        var words = result.Command.Arguments.Select(
            argument => argument.Arity.MinimumNumberOfValues == 0 ? $"[{argument.Name}]" : argument.Name);
        for (var command = result; command is not null; command = command.Parent as CommandResult)
        {
            words = words.Prepend(command.Command.Name);
        }

        return $"Usage: {string.Join(' ', words)} [options]; see --help.";
    }

    private static int Fail(TextWriter errors, string message, int exitCode)
    {
        errors.WriteLine($"akkaraft: {PlainText.OneLine(message)}");
        return exitCode;
    }
}
