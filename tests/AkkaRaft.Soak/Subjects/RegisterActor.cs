using Akka.Persistence;
using Akka.Persistence.Journal;
using AkkaRaft.Persistence;
using AkkaRaft.Soak.Load;

namespace AkkaRaft.Soak.Subjects;

/// <summary>An event or a snapshot of a register.</summary>
internal sealed record Stored(Content Content, bool IsChange, string Padding);

/// <summary>A register as an ordinary persistent actor, which saves snapshots and deletes what they cover.</summary>
internal sealed class RegisterActor(string key, IReadOnlyDictionary<string, long> followed, TaskCompletionSource<string> stopped)
    : UntypedPersistentActor
{
    public const string Tag = "registers";

    private const int EventsPerSnapshot = 20;

    private Content _content;
    private Call? _writing;

    public override string PersistenceId => key;

    protected override void OnRecover(object message)
    {
        if ((message is SnapshotOffer offer ? offer.Snapshot : message) is Stored stored)
        {
            _content = stored.Content;
        }
    }

    protected override void OnCommand(object message)
    {
        switch (message)
        {
            case Call { Request.Kind: RequestKind.Read } read:
                read.Reply.SetResult(new Reply(Outcome.Answered, _content));
                break;
            case Call call:
                Write(call);
                break;
            case SaveSnapshotSuccess saved:
                DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1));
                DeleteMessages(Math.Min(saved.Metadata.SequenceNr, followed.GetValueOrDefault(key)));
                break;
        }
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null) =>
        stopped.TrySetResult($"a recovery: {reason.GetType().Name}");

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        var outcome = cause is WriteConflictException ? Outcome.Refused : Outcome.Indeterminate;
        _writing!.Reply.TrySetResult(new Reply(outcome, Reason: cause.GetType().Name));
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) =>
        _writing!.Reply.TrySetResult(new Reply(Outcome.Failed, Reason: cause.GetType().Name));

    protected override void PostStop() => stopped.TrySetResult("the actor has stopped");

    /// <summary>A request that changes nothing is stored too. Otherwise an outdated actor would give an old answer.</summary>
    private void Write(Call call)
    {
        _writing = call;
        var before = _content;
        var after = call.Request.ApplyTo(before);
        List<Stored> events = [new Stored(after, IsChange: after != before, Request.Padding)];
        if (call.Fails)
        {
            // The journal must reject the first event together with this one.
            events.Add(new Stored(Content.Spoiled, IsChange: true, ""));
        }

        PersistAll(events.Select(stored => new Tagged(stored, [Tag])), _ =>
        {
            _content = after;
            call.Reply.TrySetResult(new Reply(Outcome.Answered, before));
            if (LastSequenceNr % EventsPerSnapshot == 0)
            {
                SaveSnapshot(events[0]);
            }
        });
    }

    public sealed record Call(Request Request, bool Fails)
    {
        public TaskCompletionSource<Reply> Reply { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
