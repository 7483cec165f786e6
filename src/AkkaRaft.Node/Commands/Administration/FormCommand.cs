using System.CommandLine;
using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Commands.Administration;

/// <summary>The command <c>form</c>. It succeeds if the cluster exists afterwards, so a script can run it twice.</summary>
internal static class FormCommand
{
    public static Command Create()
    {
        const string help = "Forms a new cluster from running members that have no data. They wait for this, unless all are on loopback."
            + " In an application's host, it forms all state machines and regions unless you choose one. It never changes a cluster that"
            + " exists, and exits with 0 then too.";
        var without = new Option<string[]>("--without")
        {
            Description = "The members to leave out, because they cannot start. They must have no data, and join when they start.",
            AllowMultipleArgumentsPerToken = true,
        };
        return ClientCall.Define(
            "form", help, [without], call => FormAsync(call, call.Get(without) ?? []), RegionScope.WholeHost, namesMembers: without);
    }

    private static Task FormAsync(ClientCall call, string[] without) =>
        call.Region is { } region ? FormRegionAsync(call, region) : FormClusterAsync(call, without);

    private static async Task FormClusterAsync(ClientCall call, string[] without)
    {
        var waiting = await call.NewView().FounderAsync();
        var cluster = waiting.Status!.ClusterId;
        if (waiting.Status.KnowsOfCluster)
        {
            call.Print($"The cluster '{cluster}' already exists. Nothing was changed.", new { cluster, formed = false });
            return;
        }

        // A restored server has users already, but cannot commit a login before it has a cluster.
        call.Client.Token = await call.Store.Connection.ProveAsync(waiting.Contact, CancellationToken.None);
        RaftStatus status;
        try
        {
            status = await call.Client.FormClusterWithoutAsync(waiting.Contact, without.Select(name => new ServerId(name)));
        }
        catch (InvalidOperationException refused)
        {
            throw new NodeException(refused.Message, ExitCodes.Failure, refused);
        }

        if (status.History == 0)
        {
            throw new NodeException(FormationText.NotFormed(status), ExitCodes.Failure);
        }

        var leftOut = without.Length > 0 ? $" without {string.Join(", ", without)}" : "";
        call.Print($"The cluster '{cluster}' was formed{leftOut}.", new { cluster, formed = true, without });
    }

    private static async Task FormRegionAsync(ClientCall call, string region)
    {
        var formed = false;
        var waited = Stopwatch.StartNew();
        while (true)
        {
            var answer = await RegionChoice.AskUnformedAsync(call, region, new RegionRequest { Forms = true });
            formed |= answer.HasOrder;
            if (answer.Status.WaitReason is not { } why)
            {
                var outcome = formed ? "was formed." : "already exists. Nothing was changed.";
                call.Print($"The region '{region}' {outcome}", new { region, formed });
                return;
            }

            if (waited.Elapsed > call.Timeout)
            {
                throw new NodeException($"Gave up waiting, because {why.TrimEnd('.')}.", ExitCodes.Failure);
            }

            await Task.Delay(ClusterView.PollInterval);
        }
    }
}
