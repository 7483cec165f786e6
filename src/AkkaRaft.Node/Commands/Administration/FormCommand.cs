using System.CommandLine;
using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using Command = System.CommandLine.Command;

namespace AkkaRaft.Node.Commands.Administration;

internal static class FormCommand
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    public static Command Create()
    {
        var without = new Option<string[]>("--without")
        {
            Description = "The members to leave out. They join when they start, with an empty data directory.",
            Required = true,
            AllowMultipleArgumentsPerToken = true,
        };
        var command = new Command(
            "form",
            "Forms a new cluster without some members. A cluster forms by itself once all members confirm that they have no data; use this"
                + " only if some will not start, and none of them has the cluster's data.")
        {
            without,
        };
        var options = new ClientOptions().AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var session = options.StartSession(parsed);
            var contacts = options.Contacts(parsed);
            ServerId[] absent = [.. parsed.GetRequiredValue(without).Select(name => new ServerId(name))];
            var status = await FormAsync(session.Client, contacts, absent, options.Timeout(parsed), cancellation);
            Console.WriteLine(options.Json(parsed)
                ? JsonSerializer.Serialize(new { cluster = status.ClusterId, without = absent.Select(id => id.Value) })
                : $"The cluster '{status.ClusterId}' was formed without {string.Join(", ", absent)}.");
            return ExitCodes.Success;
        });
        return command;
    }

    private static async Task<RaftStatus> FormAsync(
        RaftClient client, IReadOnlyList<string> contacts, ServerId[] absent, TimeSpan patience, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(patience);
        var reports = await Task.WhenAll(contacts.Select(async contact =>
            (Contact: contact, Status: await StatusReport.AskAsync(client, contact, withDigest: false, deadline.Token))));
        if (reports.FirstOrDefault(report => report.Status is { History: not 0 }).Status is { } formed)
        {
            throw new NodeException($"{formed.Server} already belongs to a cluster. Nothing was changed.", ExitCodes.Failure);
        }

        if (reports.FirstOrDefault(report => report.Status is { Formation: not null }).Contact is not { } waiting)
        {
            throw new NodeException($"No node is waiting to form a cluster; tried {string.Join(", ", contacts)}.", ExitCodes.Failure)
            {
                Unresponsive = [.. reports.Where(report => report.Status is null).Select(report => report.Contact)],
            };
        }

        try
        {
            while (true)
            {
                var status = await client.FormClusterWithoutAsync(waiting, absent, deadline.Token);
                if (status.History != 0)
                {
                    return status;
                }

                await Task.Delay(Interval, deadline.Token);
            }
        }
        catch (InvalidOperationException refused)
        {
            throw new NodeException(refused.Message, ExitCodes.Failure, refused);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new NodeException("The cluster is not formed yet. Run akkaraft status to see the missing members.", ExitCodes.Failure);
        }
    }
}
