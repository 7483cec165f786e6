using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Node.Commands;

/// <summary>Reports every failure as one line on standard error and one of the <see cref="ExitCodes"/>.</summary>
internal static class CommandLine
{
    // Disables response files, because a value may start with @.
    private static ParserConfiguration Configuration => new() { ResponseFileTokenReplacer = null };

    public static Task<int> RunAsync(string[] arguments) => RunAsync(arguments, Console.Error);

    public static async Task<int> RunAsync(string[] arguments, TextWriter errors)
    {
        try
        {
            var parsed = Parse(arguments.Length == 0 ? ["--help"] : arguments);
            if ((RawArguments.WhyNotText(arguments) ?? WhyWrong(parsed, arguments)) is { } why)
            {
                return Fail(errors, why, ExitCodes.WrongUse);
            }

            var exitCode = await InvokeAsync(parsed, errors);
            return arguments.Length == 0 ? ExitCodes.WrongUse : exitCode;
        }
        catch (Exception fault)
        {
            // An unhandled exception is a bug. Print one line instead of a stack trace.
            var at = new System.Diagnostics.StackTrace(fault).GetFrame(0)?.GetMethod();
            return Fail(
                errors,
                $"internal error, please report it: {fault.GetType().Name} in {at?.DeclaringType?.Name}.{at?.Name}"
                    + $" ({fault.Message}) for the arguments {string.Join(' ', arguments.Select(argument => $"'{argument}'"))}",
                ExitCodes.Fault);
        }
    }

    internal static ParseResult Parse(string[] arguments) => Root().Parse(arguments, Configuration);

    // A RootCommand would use the assembly name, which differs from the program name.
    private static Command Root() =>
        new("akkaraft", "A durable, linearizable key-value store on three or more nodes, built on Raft and Akka.NET.")
        {
            NodeCommand.Create(),
            ClusterCommand.Create(),
            KeyValueCommands.CreateSet(),
            KeyValueCommands.CreateGet(),
            KeyValueCommands.CreateDelete(),
            CompareCommand.Create(),
            ListCommand.Create(),
            WatchCommand.Create(),
            LeaseCommand.Create(),
            StatusCommand.Create(),
            EndpointCommand.Create(),
            FormCommand.Create(),
            MemberCommand.Create(),
            TransferCommand.Create(),
            StateMachineCommands.CreateSkip(),
            StateMachineCommands.CreateActivate(),
            SnapshotCommand.Create(),
            BackupCommand.Create(),
            RecoveryCommands.CreateRestore(),
            RecoveryCommands.CreateRecover(),
            InspectCommand.Create(),
            BenchCommand.Create(),
            new HelpOption { Recursive = true },
            new VersionOption(),
        };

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

    private static async Task<int> InvokeAsync(ParseResult parsed, TextWriter errors)
    {
        try
        {
            return await parsed.InvokeAsync(
                new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null });
        }
        catch (NodeException failure)
        {
            return Fail(errors, await WithReasonsAsync(failure.Message, parsed, failure.Unresponsive), failure.ExitCode);
        }
        catch (Exception failure) when (failure is TlsFileException or NodeConfigurationException or RaftConfigurationException)
        {
            return Fail(errors, failure.Message, ExitCodes.WrongUse);
        }
        catch (AdministrationRejectedException failure) when (failure is
            { Reason: Core.RejectionReason.InvalidChange or Core.RejectionReason.MemberUnresponsive, Detail.Length: > 0 })
        {
            // The change itself is wrong, so facts about the cluster do not help.
            return Fail(errors, $"Nothing was changed: {failure.Detail}.", ExitCodes.Failure);
        }
        catch (Exception failure) when (failure is RaftRequestException or KeyValueException)
        {
            var inDoubt = failure is ProposalIndeterminateException or AdministrationIndeterminateException;
            var unresponsive = (failure as RaftRequestException)?.Facts.NoAnswerFrom ?? [];
            var message = await WithReasonsAsync(failure.Message, parsed, unresponsive);
            return Fail(errors, message, inDoubt ? ExitCodes.InDoubt : ExitCodes.Failure);
        }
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

    private static async Task<string> WithReasonsAsync(string message, ParseResult parsed, IReadOnlyList<string> unresponsive)
    {
        // Some servers are known by name only, without an address.
        var contacts = unresponsive.Where(name => name.StartsWith("akka.", StringComparison.Ordinal)).Distinct().ToList();
        return contacts.Count == 0 ? message : string.Join(' ', [message, .. await ClientOptions.WhyUnresponsiveAsync(parsed, contacts)]);
    }

    private static int Fail(TextWriter errors, string message, int exitCode)
    {
        errors.WriteLine($"akkaraft: {message.ReplaceLineEndings(" ")}");
        return exitCode;
    }
}
