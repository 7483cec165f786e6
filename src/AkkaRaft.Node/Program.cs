using AkkaRaft.Node.Commands;

using var profile = StartupProfile.Begin(args.FirstOrDefault());
return await CommandLine.RunAsync(args);
