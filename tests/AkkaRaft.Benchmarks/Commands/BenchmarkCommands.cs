using System.CommandLine;
using AkkaRaft.Benchmarks.Archive;
using AkkaRaft.Benchmarks.LongLinks;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>
/// The command line. A missing prerequisite gives one line on standard error and exit code 1. A usage error gives exit code 2.
/// </summary>
internal static class BenchmarkCommands
{
    private const int Failure = 1;
    private const int WrongUse = 2;

    // Killing the nodes and removing their data directories takes a moment.
    private static readonly TimeSpan TerminationTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Runs the program.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var root = new RootCommand("Measures AkkaRaft beside etcd on this machine. Without a command it runs `compare`.")
        {
            FeaturesCommand.Create(),
            CompareCommand.Create(),
            EtcdApiCommand.Create(),
            FailoverCommand.Create(),
            ShardingCommand.Create(),
            RegionsCommand.Create(),
            WarmUpCommand.Create(),
            StateOnDiskCommand.Create(),
            GracefulStopCommand.Create(),
            RoundTripsCommand.Create(),
            PersistenceCommand.Create(),
            RestartCommand.Create(),
            OverloadCommand.Create(),
            SlowRequestCommand.Create(),
            FloodCommand.Create(),
            BackupCommand.Create(),
            ArchiveCommand.Create(),
            LongLinksCommand.Create(),
            LoadCommand.Create(),
            ShardingHostCommand.Create(),
            PersistenceHostCommand.Create(),
            OverloadHostCommand.Create(),
            RowsCluster.CreateHostCommand(),
            ReplayProcess.CreateCommand(),
        };
        var parsed = root.Parse(WithCommand(arguments));
        if (parsed.Errors.Count > 0)
        {
            Console.Error.WriteLine($"akkaraft-benchmarks: {parsed.Errors[0].Message}");
            return WrongUse;
        }

        try
        {
            return await parsed.InvokeAsync(new InvocationConfiguration
            {
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = TerminationTimeout,
            });
        }
        catch (BenchmarkException failure)
        {
            Console.Error.WriteLine($"akkaraft-benchmarks: {failure.Message}");
            return Failure;
        }
        catch (OperationCanceledException)
        {
            Console.Error.WriteLine("akkaraft-benchmarks: interrupted.");
            return Failure;
        }
    }

    private static string[] WithCommand(string[] arguments) => arguments switch
    {
        ["-h" or "--help" or "-?" or "--version", ..] => arguments,
        [] => ["compare"],
        [var first, ..] when first.StartsWith('-') => ["compare", .. arguments],
        _ => arguments,
    };
}
