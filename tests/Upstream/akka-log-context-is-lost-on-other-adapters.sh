#!/usr/bin/env bash
# Akka: WithContext silently drops its field on any ILoggingAdapter but Akka's own, such as a decorator.
#
# Workaround: the method WithContext in src/AkkaRaft/Diagnostics/BoundedLog.cs.
source "$(dirname "$0")/common.sh"

build Akka <<'CSHARP'
using Akka.Actor;
using Akka.Event;

using var system = ActorSystem.Create("upstream", "akka { loggers = [], stdout-loglevel = OFF }");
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
run | grep decorator >seen
expect <<'EXPECTED'
control  no decorator: Order, Tenant
surprise context above the decorator: Order
control  context below the decorator: Order, Tenant
EXPECTED
