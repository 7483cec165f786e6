#!/usr/bin/env bash
# Akka.Remote 1.5.75 with DotNetty 0.7.6, on .NET 10.0.12 and Linux: a node with mutual TLS can hold back its reply to Akka's handshake
# until the caller sends another frame.
#
# Guess: if a node takes half a second to check the caller's certificate, the connection is ready half a second later.
# Seen: the caller's side of TLS is ready first, so Akka's first frame arrives during the check. The node reads that frame and writes its
# reply, but does not flush it. The reply leaves when the caller's first heartbeat arrives, after 4 s, and neither side logs a warning.
# With a connection-timeout of 3 s, the caller gives up before that: it logs "Handshake timed out", and its message is lost.
# With dot-netty.tcp.batching.enabled = off at the node, the reply leaves at once.
# The cause, by reading: DotNetty passes on a frame that came this early without the event that ends a read. Akka's batching, which is on by
# default, postpones each flush until that event.
# Why it matters: some connections between healthy systems take 4 s or fail, and it looks like a fault of the network.
#
# This is a race, and the slow check fixes its order. log-transport shows what each side reads, writes and flushes.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Akka.Remote" Version="[1.5.75]" />
    <PackageReference Include="DotNetty.Handlers" Version="[0.7.6]" />
  </ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport.DotNetty;

// A check that waits must not take the last thread of the pool.
ThreadPool.SetMinThreads(16, 16);

using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
using var created = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
    .CreateSelfSigned(DateTimeOffset.Now.AddDays(-1), DateTimeOffset.Now.AddDays(1));
using var certificate = X509CertificateLoader.LoadPkcs12(created.Export(X509ContentType.Pkcs12), password: null);

await RunAsync("batching off", batching: "off", timeout: "15s");
await RunAsync("defaults", batching: "on", timeout: "15s");
await RunAsync("timeout of 3 s", batching: "on", timeout: "3s");

async Task RunAsync(string name, string batching, string timeout)
{
    var node = Start("node", batching, timeout, checkTakes: TimeSpan.FromMilliseconds(500));
    var caller = Start("caller", batching: "on", timeout, checkTakes: TimeSpan.Zero);
    var ofNode = Watch(node);
    var ofCaller = Watch(caller);
    node.ActorOf(Props.Create(() => new Echo()), "echo");
    var echo = $"{((ExtendedActorSystem)node).Provider.DefaultAddress}/user/echo";

    var clock = System.Diagnostics.Stopwatch.StartNew();
    var isAnswered = await AnswersAsync(caller, echo, TimeSpan.FromSeconds(8));
    Report("the answer came", !isAnswered ? "never" : clock.Elapsed.TotalSeconds < 4 ? "within 4 s" : "after 4 s");

    // A frame takes two writes: its length, and its content.
    var writes = Steps(ofCaller).TakeWhile(step => step != "read").Count(step => step == "write");
    Report("the node's first steps", string.Join(", ", Steps(ofNode).Take(4)));
    Report("frames that the caller wrote before it read one", writes / 2);
    Report("the node published AssociatedEvent", ofNode.Any(seen => seen is AssociatedEvent));
    Report("the caller logged a warning or an error", ofCaller.Any(seen => seen is Warning or Error));
    Report("the caller logged \"Handshake timed out\"", ofCaller.OfType<Error>().Any(line => $"{line.Message}".Contains("Handshake timed out")));
    if (isAnswered)
    {
        Report("the node logged a warning or an error", ofNode.Any(seen => seen is Warning or Error));
    }

    await Task.WhenAll(caller.Terminate(), node.Terminate());

    void Report(string what, object value) => Console.WriteLine($"{name}: {what}: {value}");
}

// Both sides present the certificate, and accept only that one.
ActorSystem Start(string name, string batching, string timeout, TimeSpan checkTakes)
{
    var config = ConfigurationFactory.ParseString($$"""
        akka { loglevel = DEBUG, stdout-loglevel = OFF, loggers = [], actor.provider = remote }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, enable-ssl = on, connection-timeout = {{timeout}}, log-transport = on }
        akka.remote.dot-netty.tcp.batching.enabled = {{batching}}
        """);
    var ssl = new DotNettySslSetup(certificate, suppressValidation: false, requireMutualAuthentication: true, (presented, _, _, _, _) =>
    {
        Thread.Sleep(checkTakes);
        return certificate.RawData.SequenceEqual(presented?.RawData ?? []);
    });
    return ActorSystem.Create(name, BootstrapSetup.Create().WithConfig(config).And(ssl));
}

static IEnumerable<string> Steps(IEnumerable<object> seen) => seen.OfType<Debug>().Select(line => $"{line.Message}" switch
{
    var text when text.Contains("received a message") => "read",
    var text when text.Contains("writing a message") => "write",
    var text when text.EndsWith("flushing") => "flush",
    _ => null,
}).OfType<string>();

static async Task<bool> AnswersAsync(ActorSystem caller, string path, TimeSpan patience)
{
    try
    {
        await caller.ActorSelection(path).Ask<string>("hello", patience);
        return true;
    }
    catch (AskTimeoutException)
    {
        return false;
    }
}

static ConcurrentQueue<object> Watch(ActorSystem system)
{
    var seen = new ConcurrentQueue<object>();
    var watcher = system.ActorOf(Props.Create(() => new Watcher(seen)));
    system.EventStream.Subscribe(watcher, typeof(LogEvent));
    system.EventStream.Subscribe(watcher, typeof(AssociatedEvent));
    return seen;
}

internal sealed class Echo : ReceiveActor
{
    public Echo() => Receive<string>(text => Sender.Tell(text));
}

internal sealed class Watcher : ReceiveActor
{
    public Watcher(ConcurrentQueue<object> seen) => ReceiveAny(seen.Enqueue);
}
CSHARP
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
batching off: the answer came: within 4 s
batching off: the node's first steps: read, write, write, flush
batching off: frames that the caller wrote before it read one: 1
batching off: the node published AssociatedEvent: True
batching off: the caller logged a warning or an error: False
batching off: the caller logged "Handshake timed out": False
batching off: the node logged a warning or an error: False
defaults: the answer came: after 4 s
defaults: the node's first steps: read, write, write, read
defaults: frames that the caller wrote before it read one: 2
defaults: the node published AssociatedEvent: True
defaults: the caller logged a warning or an error: False
defaults: the caller logged "Handshake timed out": False
defaults: the node logged a warning or an error: False
timeout of 3 s: the answer came: never
timeout of 3 s: the node's first steps: read, write, write, read
timeout of 3 s: frames that the caller wrote before it read one: 2
timeout of 3 s: the node published AssociatedEvent: True
timeout of 3 s: the caller logged a warning or an error: True
timeout of 3 s: the caller logged "Handshake timed out": True
EXPECTED
