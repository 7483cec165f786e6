using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.SysMsg;
using AkkaRaft.Client;

namespace AkkaRaft.TestKit.Time;

/// <summary>Runs actors on the <see cref="SpecThread"/>, one message at a time. Each actor still gets its own messages in order.</summary>
internal sealed class SeededDispatcher : MessageDispatcher
{
    private readonly VirtualScheduler _scheduler;
    private readonly ConditionalWeakTable<Mailbox, Turn> _turns = [];

    private SeededDispatcher(MessageDispatcherConfigurator configurator)
        : base(configurator)
    {
        _scheduler = (VirtualScheduler)configurator.Prerequisites.Scheduler;
        Id = configurator.Config.GetString("id");

        // With a throughput of 1, Akka 1.5.75 takes two messages in a turn. With a deadline too, it takes one.
        // See tests/Upstream/akka-throughput-1-takes-two-messages.sh.
        Throughput = 1;
        ThroughputDeadlineTime = 0;
    }

    private SpecThread Thread => _scheduler.Thread;

    public override void Attach(ActorCell cell)
    {
        var mailbox = cell.Mailbox!;
        _turns.Add(mailbox, new Turn(cell.Self.Path, mailbox));
        base.Attach(cell);
        Thread.OnAdded();
    }

    public override void Dispatch(ActorCell cell, Envelope envelope)
    {
        var delivery = new Delivery(this, cell, envelope);
        if (envelope.Message is CallQueue)
        {
            Thread.Defer(delivery.Deliver);
        }
        else if (_scheduler.HoldsBack?.Invoke(delivery) != true)
        {
            delivery.Deliver();
        }
    }

    public override void SystemDispatch(ActorCell cell, SystemMessage message)
    {
        base.SystemDispatch(cell, message);
        Thread.OnAdded();
    }

    protected override void ExecuteTask(IRunnable run)
    {
        if (run is Mailbox mailbox)
        {
            // The caller of this method goes on to wake the thread, even if the mailbox was already in the queue.
            Thread.Queue.Add(_turns.TryGetValue(mailbox, out var turn) ? turn : mailbox);
        }
        else
        {
            Thread.Queue.Add(run);
            Thread.OnAdded();
        }
    }

    protected override void Shutdown()
    {
        // The thread ends by itself.
    }

    private void Deliver(ActorCell cell, Envelope envelope)
    {
        base.Dispatch(cell, envelope);
        Thread.OnAdded();
    }

    /// <summary>A message on its way into a mailbox.</summary>
    internal readonly struct Delivery(SeededDispatcher dispatcher, ActorCell cell, Envelope envelope)
    {
        public IActorRef Receiver => cell.Self;

        public IActorRef? Sender => envelope.Sender;

        public object Message => envelope.Message;

        public void Deliver() => dispatcher.Deliver(cell, envelope);

        public void DeliverAs(object message) => dispatcher.Deliver(cell, new Envelope(message, envelope.Sender));
    }

    /// <summary>Runs a mailbox. A mailbox does not reveal its actor, which error messages need.</summary>
    internal sealed class Turn(ActorPath actor, Mailbox mailbox) : IRunnable
    {
        public ActorPath Actor => actor;

        public void Run() => mailbox.Run();

        public void Execute() => Run();
    }

    /// <summary>The <c>type</c> of the dispatcher in HOCON.</summary>
    internal sealed class Factory : MessageDispatcherConfigurator
    {
        private readonly SeededDispatcher _dispatcher;

        public Factory(Config config, IDispatcherPrerequisites prerequisites)
            : base(config, prerequisites) => _dispatcher = new SeededDispatcher(this);

        public override MessageDispatcher Dispatcher() => _dispatcher;
    }
}
