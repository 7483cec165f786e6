#!/usr/bin/env bash
# Akka.TestKit 1.5.75: with a timeout of zero, ExpectMsg takes a queued message, but the waits for several messages do not see it.
#
# Guess: a timeout of zero means "do not wait" for each of them, so all take what is already in the queue.
# Seen: ExpectMsgAllOf and ReceiveN fail, and ReceiveWhile returns nothing. They subtract the real clock from their deadline, and a negative
# timeout does not look at the queue. The message stays there.
# Why it matters: a test that has advanced a TestScheduler needs no waiting. With ReceiveWhile, it wrongly concludes that nothing arrived.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Akka.TestKit.Xunit2" Version="[1.5.75]" />
    <PackageReference Include="xunit" Version="[2.9.3]" />
  </ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using Akka.Actor;
using Akka.TestKit;

using var kit = new Akka.TestKit.Xunit2.TestKit("akka { loglevel = OFF, stdout-loglevel = OFF }");
Try("ExpectMsg", probe => probe.ExpectMsg<string>(TimeSpan.Zero));
Try("ExpectMsgAllOf", probe => probe.ExpectMsgAllOf(TimeSpan.Zero, "tick").Count);
Try("ReceiveN", probe => probe.ReceiveN(1, TimeSpan.Zero).Count);
Try("ReceiveWhile", probe => probe.ReceiveWhile(TimeSpan.Zero, message => message as string).Count);

void Try(string name, Func<TestProbe, object> wait)
{
    var probe = kit.CreateTestProbe();
    probe.Ref.Tell("tick");
    object outcome;
    try
    {
        outcome = wait(probe);
    }
    catch (Xunit.Sdk.XunitException)
    {
        outcome = "failed";
    }

    Console.WriteLine($"{name}: {outcome}, still queued: {probe.HasMessages}");
}
CSHARP
dotnet build -o program -nologo -v quiet >/dev/null
program/finding | tee output
diff - output <<'EXPECTED'
ExpectMsg: tick, still queued: False
ExpectMsgAllOf: failed, still queued: True
ReceiveN: failed, still queued: True
ReceiveWhile: 0, still queued: True
EXPECTED
