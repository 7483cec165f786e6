// Takes the arguments of the typed host, `ping PATH`, or `read FILE RECORDS`.
using System.Globalization;
using AkkaRaft.Benchmarks.BareHost;

switch (args)
{
    case ["ping", var path]:
        await Ping.RunAsync(path);
        break;
    case ["read", var file, var records]:
        SnapshotRead.Run(file, int.Parse(records, CultureInfo.InvariantCulture));
        break;
    default:
        await Node.RunAsync(args);
        break;
}
