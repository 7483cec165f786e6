#!/usr/bin/env bash
# Kestrel: ReadAtLeastAsync marks the bytes of an HTTP/2 body as examined, and grants the client that much window. AdvanceTo(buffer.Start)
# then takes the window back on the server only. So a peek can close the connection of a correct client with FLOW_CONTROL_ERROR.
#
# Workaround: the position `examined` in src/AkkaRaft.Etcd/Transport/GrpcRequests.cs.
source "$(dirname "$0")/common.sh"

PROJECT_SDK=Microsoft.NET.Sdk.Web build <<'CSHARP'
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;

// More than a stream's window, so that the peek needs several reads.
const int PeekBytes = 1_000_000;

using var hasPeeked = new SemaphoreSlim(0);
var builder = WebApplication.CreateSlimBuilder();
builder.Logging.ClearProviders();
builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2));
var app = builder.Build();
app.MapPost("/{mode}", async (string mode, HttpRequest request) =>
{
    var peeked = (await request.BodyReader.ReadAtLeastAsync(PeekBytes)).Buffer;
    request.BodyReader.AdvanceTo(peeked.Start, mode == "rewind" ? peeked.Start : peeked.GetPosition(PeekBytes - 1));
    hasPeeked.Release();
    await Task.Delay(TimeSpan.FromSeconds(1));
    await request.BodyReader.CopyToAsync(Stream.Null);
});
await app.StartAsync();

foreach (var mode in (string[])["keep", "rewind"])
{
    using var client = new HttpClient { DefaultRequestVersion = HttpVersion.Version20 };
    client.DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact;
    var body = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
    var posting = client.PostAsync($"{app.Urls.First()}/{mode}", new StreamContent(body.Reader.AsStream()));

    // The rest follows the peek, so the client still has some of its window then.
    await body.Writer.WriteAsync(new byte[PeekBytes + 32_768]);
    await hasPeeked.WaitAsync();
    await body.Writer.WriteAsync(new byte[3_000_000]);
    await body.Writer.CompleteAsync();
    try
    {
        using var response = await posting;
        Console.WriteLine($"{mode}: {response.StatusCode}");
    }
    catch (HttpRequestException failure) when (failure.GetBaseException().Message.Contains("FLOW_CONTROL_ERROR"))
    {
        Console.WriteLine($"{mode}: FLOW_CONTROL_ERROR");
    }
}
CSHARP
run >seen
expect <<'EXPECTED'
control  keep: OK
surprise rewind: FLOW_CONTROL_ERROR
EXPECTED
