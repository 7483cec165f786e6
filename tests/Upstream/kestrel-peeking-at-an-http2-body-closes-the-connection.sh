#!/usr/bin/env bash
# ASP.NET Core 10: a handler that peeks at an HTTP/2 request's body can make Kestrel close the connection of a correct client.
#
# Guess: ReadAtLeastAsync, followed by AdvanceTo(buffer.Start), looks at the first bytes and leaves the body as it was.
# Seen: the upload fails with FLOW_CONTROL_ERROR. ReadAtLeastAsync marks bytes as examined while it waits, and Kestrel grants the client
# that much window again. AdvanceTo(buffer.Start) then takes the window back on the server only. If the handler leaves those bytes
# examined, the same upload succeeds.
# Why it matters: middleware that checks a gRPC message's length before reading it fails only under load, and takes all calls on the
# connection with it.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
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
    catch (HttpRequestException failure)
    {
        Console.WriteLine($"{mode}: {failure.GetBaseException().Message}");
    }
}
CSHARP
dotnet build -c Release -o out -v quiet -nologo >build.log || { cat build.log; exit 1; }

dotnet --version
./out/finding | tee seen
grep -q '^keep: OK' seen && grep -q '^rewind: .*FLOW_CONTROL_ERROR' seen || { echo "This has changed."; exit 1; }
