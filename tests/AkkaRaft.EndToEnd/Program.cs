using System.CommandLine;
using AkkaRaft.EndToEnd.Churn;
using AkkaRaft.EndToEnd.Compatibility;
using AkkaRaft.EndToEnd.Effects;
using AkkaRaft.EndToEnd.Hosts;
using AkkaRaft.EndToEnd.KeyValue;
using AkkaRaft.EndToEnd.PowerLoss;
using AkkaRaft.EndToEnd.Regions;
using AkkaRaft.EndToEnd.Tables;

var command = new RootCommand("Tools for contributors, and the hosts that the end-to-end tests start.")
{
    PowerLossCommand.Create(), RecordCommand.Create(), AlarmHostCommand.Create(), WebHostCommand.Create(), WarehouseHostCommand.Create(),
    DiscoveredHostCommand.Create(), MigratingHostCommand.Create(), AccountHostCommand.Create(), ReadersCommand.Create(),
    LoneHostCommand.Create(),
};

// The hosts handle signals themselves.
return await command.Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
