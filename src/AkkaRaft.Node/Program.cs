using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Terminal;

using var profile = StartupProfile.Begin(args.FirstOrDefault());
OutputEncoding.Set();
return await CommandLine.RunAsync(args);
