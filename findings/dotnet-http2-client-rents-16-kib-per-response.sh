#!/usr/bin/env bash
# .NET 10: HttpClient holds 16 KiB of the shared array pool for each unread HTTP/2 response, however small that response is.
#
# Guess: a response of 100 bytes costs the client about the same whether 16 or 256 of them are waiting to be read.
# Seen: with two processors and 256 waiting responses, the client allocates over 10 KB more per response than with 16. The pool keeps only
# 32 arrays of one size per processor. With DOTNET_SYSTEM_BUFFERS_SHAREDARRAYPOOL_MAXARRAYSPERPARTITION=1024, the difference is gone.
# Why it matters: a gRPC client in a benchmark gets slower when the server responds in larger bursts, which hides the server's speed.
set -euo pipefail
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server"; rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;

if (args is not [var url, var waiting])
{
    var builder = WebApplication.CreateSlimBuilder();
    builder.Logging.ClearProviders();
    builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2));
    var app = builder.Build();
    app.MapGet("/", () => new string('x', 100));
    await app.StartAsync();
    Console.WriteLine(app.Urls.First());
    await app.WaitForShutdownAsync();
    return;
}

using var client = new HttpClient { DefaultRequestVersion = HttpVersion.Version20, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };
await RoundsAsync();
var before = GC.GetTotalAllocatedBytes(precise: true);
await RoundsAsync();
Console.WriteLine((GC.GetTotalAllocatedBytes(precise: true) - before) / (10 * int.Parse(waiting)));

async Task RoundsAsync()
{
    for (var round = 0; round < 10; round++)
    {
        var calls = Enumerable.Range(0, int.Parse(waiting)).Select(_ => client.GetAsync(url, HttpCompletionOption.ResponseHeadersRead));
        foreach (var response in await Task.WhenAll(calls))
        {
            await response.Content.CopyToAsync(Stream.Null);
            response.Dispose();
        }
    }
}
CSHARP
dotnet build -c Release -o out -v quiet -nologo >build.log || { cat build.log; exit 1; }

mkfifo address
./out/finding >address &
server=$!
read -r url <address
export DOTNET_PROCESSOR_COUNT=2
few=$(./out/finding "$url" 16)
many=$(./out/finding "$url" 256)
pooled=$(DOTNET_SYSTEM_BUFFERS_SHAREDARRAYPOOL_MAXARRAYSPERPARTITION=1024 ./out/finding "$url" 256)
dotnet --version
echo "bytes allocated per response: $few with 16 waiting, $many with 256, $pooled with 256 and a larger pool"
[ "$many" -gt $((few + 10000)) ] && [ "$pooled" -lt $((few + 2000)) ] || { echo "This has changed."; exit 1; }
