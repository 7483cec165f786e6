// Seat reservations on three hosts. Start each in its own terminal:    dotnet run -- --node 1 --urls http://127.0.0.1:8081    (and 2, 3)
//   curl -N http://127.0.0.1:8081/events
//   curl -X POST 'http://127.0.0.1:8082/seats/A1/hold?guest=ann@example.com&seconds=30'
//   curl -X POST 'http://127.0.0.1:8083/seats/A1/book?guest=ann@example.com'
using System.Net.Mail;
using System.Net.ServerSentEvents;
using Akka.Hosting;
using AkkaRaft;
using AkkaRaft.Hosting;
using Microsoft.AspNetCore.Mvc;

var builder = WebApplication.CreateBuilder(args);
int Option(string name, int fallback) => builder.Configuration.GetValue(name, fallback);
builder.Services.AddRaftClient().AddProblemDetails().AddAkka("seats", akka => akka.WithRaftLogging().WithRaft<Seats>(raft =>
{
    raft.ServerId = $"node{Option("node", 1)}";
    raft.AddMembers(Enumerable.Range(0, 3).Select(i => $"node{i + 1}=127.0.0.1:{Option("port", 6211) + i}"));
    raft.UseSqlite($"data/{raft.ServerId}");
}).WithRaftEventHandler<SeatBooked, SendTicket>("mail"));

var app = builder.Build();
var raft = app.Services.GetRequiredService<RaftClient>();
app.UseExceptionHandler(new ExceptionHandlerOptions { StatusCodeSelector = StatusOf });
app.Use(RaftErrors.AnswerAsync);
app.MapGet("/seats", (CancellationToken token) => raft.QueryAsync(new Reservations(), token));
app.MapPost("/seats/{seat}/hold", (string seat, string guest, CancellationToken token, int seconds = 600) =>
    TryAsync(new Hold(seat, guest) { Seconds = seconds }, token));
app.MapPost("/seats/{seat}/book", (string seat, string guest, CancellationToken token) => TryAsync(new Book(seat, guest), token));
app.MapPost("/seats/{seat}/release", (string seat, CancellationToken token) => TryAsync(new Release(seat), token));

// A browser that reconnects sends the last id that it saw. Positions are the same on all hosts, so any of them can continue the feed.
app.MapGet("/events", ([FromHeader(Name = "Last-Event-ID")] long? after, HttpContext http) =>
{
    // A host that stops waits for its open requests, and a feed never ends by itself.
    http.Response.RegisterForDispose(app.Lifetime.ApplicationStopping.Register(http.Abort));
    return Results.ServerSentEvents(raft.SubscribeAsync<SeatEvent>(after, cancellationToken: http.RequestAborted)
        .Select(published => new SseItem<SeatEvent>(published.Event) { EventId = $"{published.Position}" }));
});
await app.RunAsync();

async Task<IResult> TryAsync(SeatCommand command, CancellationToken token) =>
    await raft.ProposeAsync(command, token) ? Results.NoContent() : Results.Conflict();

static int StatusOf(Exception failure) =>
    failure is EventsCompactedException ? StatusCodes.Status410Gone : StatusCodes.Status500InternalServerError;

// Runs on the leader, at least once for each booking. A mail service would use the id to drop a repeat.
// To see a handler fail, book for a guest that is not a mail address, and run:    akkaraft handler list --contact seats@127.0.0.1:6211
internal sealed class SendTicket(ILogger<SendTicket> log) : IRaftEventHandler<SeatBooked>
{
    public Task HandleAsync(Published<SeatBooked> published, CancellationToken cancellationToken)
    {
        var recipient = new MailAddress(published.Event.Guest);
        log.LogInformation("Mail {Id} to {Recipient}: seat {Seat} is yours.", published.Id, recipient, published.Event.Seat);
        return Task.CompletedTask;
    }
}
