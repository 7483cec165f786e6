using System.CommandLine;
using AkkaRaft.Core;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Connection;

namespace AkkaRaft.Node.Commands.Administration;

/// <summary>The command <c>handler</c>, which lists event handlers, skips an event and removes a handler.</summary>
internal static class HandlerCommand
{
    public static Command Create()
    {
        const string listHelp = "Shows each handler's position, backlog and failure, according to the leader.";
        const string removeHelp = "Removes a handler and discards its backlog. Remove it from the code first, or it is registered again.";
        var name = Parameters.Text("NAME", "The handler's name, from akkaraft handler list.");
        var position = Parameters.PositiveNumber<long>("POSITION", "The event at which the handler fails, from akkaraft handler list.");
        return new Command("handler", "Shows and administers the event handlers of an application's state machine.")
        {
            ClientCall.Define("list", listHelp, [], ListAsync, RegionScope.EachGroup),
            ClientCall.Define("skip", "Makes a handler give up on its next event.", [name, position], call =>
                SkipAsync(call, call.Get(name), call.Get(position)), RegionScope.OneGroup),
            ClientCall.Define("remove", removeHelp, [name], call => RemoveAsync(call, call.Get(name)), RegionScope.EachGroup),
        };
    }

    private static async Task ListAsync(ClientCall call)
    {
        var status = await call.NewView().LeaderStatusAsync();
        var lines = status.EventHandlers.Select(EventReport.TextOf).DefaultIfEmpty("There are no event handlers.");
        call.Print(lines, new { lastEvent = status.LastEventPosition, handlers = status.EventHandlers.Select(EventReport.ToJson) });
    }

    private static async Task SkipAsync(ClientCall call, string name, long position)
    {
        await call.LoginAsync();
        await call.Client.SkipEventAsync(name, position);
        call.Print($"The handler '{name}' skips event {position}.", new { handler = name, skipped = position });
    }

    private static async Task RemoveAsync(ClientCall call, string name)
    {
        await call.LoginAsync();
        try
        {
            await call.Client.RemoveEventHandlerAsync(name);
            call.Print($"The handler '{name}' is removed.", new { removed = name });
        }
        catch (AdministrationRejectedException unknown) when (unknown.Reason == RejectionReason.InvalidChange && call.OneOfMany is not null)
        {
            // An earlier attempt may have removed it from this group.
            call.OneOfMany.WhyUnaffected = unknown.Detail;
        }
    }
}
