// A region of accounts on three nodes, and a front end with a proxy. This starts all four processes:    dotnet run
// Kill any one node, and the transfers go on. Start a node by itself with:    dotnet run -- --node 4
// The specs need no processes:    dotnet test Specs
using Accounts;
using Microsoft.Extensions.Configuration;

var settings = new ConfigurationBuilder().AddCommandLine(args).Build();
var bank = new Bank(FirstPort: settings.GetValue("port", 6211));
if (settings.GetValue<int?>("node") is { } node)
{
    await Node.RunAsync(bank, node, args);
}
else
{
    using var nodes = new ChildNodes(args);
    await FrontEnd.RunAsync(bank, args);
}
