using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Benchmarks.Commands;

// HttpClient rents 16 KiB for each unread response, and the default pool keeps only 32 such arrays per core. A server that responds in
// bursts would make the client allocate the rest, and look slower for it. The nodes do not inherit this setting.
Environment.SetEnvironmentVariable(ClusterSettings.ArrayPoolSize, "2048");
return await BenchmarkCommands.RunAsync(args);
