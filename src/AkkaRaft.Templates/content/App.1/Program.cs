using Akka.Hosting;
using AkkaRaft;
using AkkaRaft.Hosting;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddAkka("app", akka =>
{
    // On Linux, this makes commands faster, and keeps heartbeats out of the thread pool, where a burst of requests would delay them.
    akka.AddHocon("akka-raft.event-loop = on", HoconAddMode.Prepend);
    akka.WithRaftLogging().WithRaft<Counter>(raft =>
    {
        builder.Configuration.GetSection("Raft").Bind(raft, binder => binder.ErrorOnUnknownConfiguration = true);

        // The data stays outside of the project's folder, because the host watches every file there.
        raft.UseSqlite(builder.Configuration["DataDirectory"] ?? $"../data/{raft.ServerId}");
    });

    // Without TLS, a node starts only on loopback.
    var tls = new TlsOptions();
    builder.Configuration.GetSection("Tls").Bind(tls, binder => binder.ErrorOnUnknownConfiguration = true);
    if (tls.Ca is { Length: > 0 } ca)
    {
        akka.WithRaftTls(ca, tls.Certificate ?? "", tls.Key, tls.Password, clientCaFile: tls.ClientCa, crlFile: tls.Crl);
    }
});
builder.Services.AddRaftClient();
builder.Services.AddHealthChecks().AddRaft();

var app = builder.Build();
app.Use(RaftErrors.AnswerAsync);
app.MapHealthChecks("/livez", new() { Predicate = check => check.Tags.Contains("live") });
app.MapHealthChecks("/readyz", new() { Predicate = check => check.Tags.Contains("ready") });

// The token is canceled when the caller leaves. Under overload, the cluster then serves those who still wait.
app.MapGet("/counter", (RaftClient raft, CancellationToken token) => raft.QueryAsync(new Read(), token));
app.MapPost("/counter/{amount}", (RaftClient raft, long amount, CancellationToken token) => raft.ProposeAsync(new Add(amount), token));
app.Run();
