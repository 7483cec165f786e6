// A counter in ASP.NET Core that takes its settings from the environment. deploy/own-host runs it in containers. To run one host:
//   dotnet run -- --urls http://127.0.0.1:8080 --Raft:ServerId a --Raft:Members a=127.0.0.1:5001
//   curl -X POST http://127.0.0.1:8080/counter/5
using System.Text.Json.Serialization;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft;
using AkkaRaft.Hosting;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration.GetSection("Raft");
builder.Services.AddAkka("counter", akka =>
{
    akka.WithRaftLogging().WithRaft<Counter>(raft =>
    {
        raft.ServerId = settings["ServerId"];
        raft.AddMembers(settings["Members"] ?? "").UseSqlite(settings["Data"] ?? $"data/{raft.ServerId}");
    });

    // A container listens on an IP address, and its peers know it by a name.
    akka.WithRemoting(hostname: settings["BindAddress"], publicHostname: settings["PublicName"]);
    if (settings["Tls"] is { } tls)
    {
        // Tls is the folder with this host's certificate. Trust is the one with the CAs and their revocation lists, which all hosts share.
        var trust = settings["Trust"] ?? tls;
        akka.WithRaftTls(
            $"{trust}/ca.crt", $"{tls}/tls.crt", $"{tls}/tls.key", clientCaFile: $"{trust}/client-ca.crt", crlFile: $"{trust}/crl.pem");
        akka.WithRaftGuards();
    }
});
builder.Services.AddRaftClient().AddHealthChecks().AddRaft();

var app = builder.Build();
app.Use(RaftErrors.AnswerAsync);
app.MapHealthChecks("/livez", new() { Predicate = check => check.Tags.Contains("live") });
app.MapHealthChecks("/readyz", new() { Predicate = check => check.Tags.Contains("ready") });
app.MapGet("/counter", (RaftClient raft, CancellationToken token) => raft.QueryAsync(new Read(), token));
app.MapPost("/counter/{amount}", (RaftClient raft, long amount, CancellationToken token) => raft.ProposeAsync(new Add(amount), token));
await app.RunAsync();

[JsonDerivedType(typeof(Add), "add")]
internal abstract record CounterCommand;
internal sealed record Add(long Amount) : CounterCommand, IReturns<long>;

[JsonDerivedType(typeof(Read), "read")]
internal abstract record CounterQuery;
internal sealed record Read : CounterQuery, IReturns<long>;

internal sealed class Counter() : StateMachine<long, CounterCommand, CounterQuery>(0)
{
    public override (long State, object? Result) Apply(long state, CounterCommand command) =>
        command is Add(var amount) ? checked((state + amount, state + amount)) : (state, null);

    public override object? Query(long state, CounterQuery query) => state;
}
