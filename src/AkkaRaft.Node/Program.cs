using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Terminal;

OutputEncoding.Set();
return await CommandLine.RunAsync(args);
