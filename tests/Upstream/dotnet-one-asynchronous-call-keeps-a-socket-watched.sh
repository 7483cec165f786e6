#!/usr/bin/env bash
# .NET on Linux: after one asynchronous call that had to wait, a socket stays registered with .NET's own epoll thread. Each later message
# wakes that thread for nothing, even if the program polls the socket itself.
#
# Workaround: ConnectOnOwnThread in src/AkkaRaft/Transport/Tcp/TcpTransport.cs.
source "$(dirname "$0")/common.sh"

build <<'CSHARP'
using System.Net;
using System.Net.Sockets;

const int Messages = 2000;
using var listener = New();
listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
listener.Listen();
using var writer = New();
writer.Connect(listener.LocalEndPoint!);
using var reader = listener.Accept();
var buffer = new byte[1];
if (args is ["asynchronous"])
{
    var waiting = reader.ReceiveAsync(buffer);
    Thread.Sleep(100);
    writer.Send(buffer);
    waiting.Wait();
}

reader.Blocking = false;
Thread.Sleep(200);
var before = Wakes();
for (var i = 0; i < Messages; i++)
{
    writer.Send(buffer);
    // The pause lets .NET's thread see the message first, even on a busy machine.
    Thread.Sleep(1);
    reader.Poll(-1, SelectMode.SelectRead);
    reader.Receive(buffer);
}

Thread.Sleep(200);
Console.WriteLine(Wakes() - before);

static Socket New() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

static long Wakes() => Directory.GetDirectories("/proc/self/task")
    .Where(task => File.ReadAllText($"{task}/comm").StartsWith(".NET Sockets"))
    .Sum(task => long.Parse(File.ReadLines($"{task}/status").First(line => line.StartsWith("voluntary")).Split(':')[1]));
CSHARP
never=$(run)
once=$(run asynchronous)
echo "wakes for 2000 messages: $never without an asynchronous call, $once after one"
{
    echo "woken without an asynchronous call: $(holds "$never > 0")"
    echo "woken after one: $(holds "$once > 100")"
} >seen
expect <<'EXPECTED'
control  woken without an asynchronous call: False
surprise woken after one: True
EXPECTED
