#!/usr/bin/env bash
# Akka 1.5.75: WithContext silently drops its field unless the adapter is the one that Akka itself has made.
#
# Guess: WithContext extends ILoggingAdapter, so it also works on an adapter that decorates Akka's and passes each entry on.
# Seen: the entry arrives without the field, and nothing reports that. The field survives only if it is added below the decorator.
# Why it matters: an adapter that filters or shortens entries removes their context from all structured logs.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
  <ItemGroup><PackageReference Include="Akka" Version="[1.5.75]" /></ItemGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
using Akka.Actor;
using Akka.Event;

using var system = ActorSystem.Create("finding", "akka { loggers = [], stdout-loglevel = OFF }");
using var inbox = Inbox.Create(system);
system.EventStream.Subscribe(inbox.Receiver, typeof(Warning));

Show("no decorator", system.Log.WithContext("Tenant", "a"));
Show("context above the decorator", new Decorator(system.Log).WithContext("Tenant", "a"));
Show("context below the decorator", new Decorator(system.Log.WithContext("Tenant", "a")));

void Show(string name, ILoggingAdapter log)
{
    log.Warning("order {Order}", 7);
    ((Warning)inbox.Receive(TimeSpan.FromSeconds(30))).TryGetProperties(out var fields);
    Console.WriteLine($"{name}: {string.Join(", ", fields.Keys.Order())}");
}

internal sealed class Decorator(ILoggingAdapter inner) : LoggingAdapterBase(inner.Formatter)
{
    public override bool IsDebugEnabled => true;
    public override bool IsInfoEnabled => true;
    public override bool IsWarningEnabled => true;
    public override bool IsErrorEnabled => true;

    protected override void NotifyLog(LogLevel level, object message, Exception cause) => inner.Log(level, cause, (LogMessage)message);
}
CSHARP
dotnet run -v quiet | grep decorator | tee output
diff - output <<'EXPECTED'
no decorator: Order, Tenant
context above the decorator: Order
context below the decorator: Order, Tenant
EXPECTED
