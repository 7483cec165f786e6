using System.CommandLine;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Load;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>The hidden command that generates load for another process of this program.</summary>
internal static class LoadCommand
{
    public static Command Create()
    {
        var kind = new Option<SystemKind>("--kind") { Required = true };
        var keys = new Option<int>("--keys") { Required = true };
        var valueBytes = new Option<int>("--value-bytes") { Required = true };
        var contacts = new Option<string[]>("--contact") { Required = true, AllowMultipleArgumentsPerToken = true };
        var certificates = new Option<string?>("--certificates");
        var command = new Command(LoadProcess.Command, "Carries load; orders come on the standard input.")
        {
            kind, keys, valueBytes, contacts, certificates,
        };
        command.Hidden = true;
        command.SetAction((parsed, _) => LoadProcess.ServeAsync(
            parsed.GetRequiredValue(kind),
            parsed.GetRequiredValue(contacts),
            parsed.GetValue(certificates) is { } folder ? new Certificates(folder) : null,
            parsed.GetRequiredValue(keys),
            parsed.GetRequiredValue(valueBytes)));
        return command;
    }
}
