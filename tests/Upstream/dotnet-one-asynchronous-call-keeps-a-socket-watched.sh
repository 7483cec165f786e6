#!/usr/bin/env bash
# .NET 10.0.401 (SDK) on Linux: after one asynchronous call that had to wait, a socket wakes .NET's own socket thread as messages come, although
# it is read without asynchronous calls from then on.
#
# Guess: .NET watches a socket while an asynchronous call on it waits, and lets go of it with the answer.
# Seen: a program waits for its socket with poll and reads 2000 messages, one at a time. Never used asynchronously, it has no thread
# ".NET Sockets" at all. After one ReceiveAsync that waited, that thread is woken 1681 times beside them, and does nothing.
# Why it matters: whoever polls sockets by hand and only connects or greets asynchronously pays a change of threads for each message, on another
# processor, and sees it in no profile of the own code.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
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
    reader.Poll(-1, SelectMode.SelectRead);
    reader.Receive(buffer);
    Thread.SpinWait(2000);
}

Thread.Sleep(200);
Console.WriteLine(Wakes() - before);

static Socket New() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

static long Wakes() => Directory.GetDirectories("/proc/self/task")
    .Where(task => File.ReadAllText($"{task}/comm").StartsWith(".NET Sockets"))
    .Sum(task => long.Parse(File.ReadLines($"{task}/status").First(line => line.StartsWith("voluntary")).Split(':')[1]));
CSHARP
dotnet build -c Release -o out -v quiet -nologo >build.log || { cat build.log; exit 1; }
never=$(./out/finding)
once=$(./out/finding asynchronous)
dotnet --version
echo "wakes of the thread .NET Sockets for 2000 messages: $never without an asynchronous call, $once after one"
[ "$never" -eq 0 ] && [ "$once" -gt 500 ] || { echo "This has changed."; exit 1; }
