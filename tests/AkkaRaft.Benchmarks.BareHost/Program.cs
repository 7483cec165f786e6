// Takes the arguments of the typed host, or `ping PATH`.
using AkkaRaft.Benchmarks.BareHost;

if (args is ["ping", var path])
{
    await Ping.RunAsync(path);
}
else
{
    await Node.RunAsync(args);
}
