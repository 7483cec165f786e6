using System.Text.Json;
using AkkaRaft.Persistence.Tests.Faults;

return await StoreHostCommand.RunAsync(JsonSerializer.Deserialize<StoreHostOptions>(args.Single())!);
