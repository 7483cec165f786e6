using Akka.Actor;
using Akka.Persistence;

namespace AkkaRaft.Journal;

/// <summary>Sends the write replies that Akka.Persistence expects. Used by journals that do not extend AsyncWriteJournal.</summary>
internal static class WriteReplies
{
    public static void Send(
        WriteMessages write, List<AtomicWrite> batch, Exception? failure, Dictionary<AtomicWrite, Exception>? rejections)
    {
        var actor = write.PersistentActor;
        var instance = write.ActorInstanceId;
        actor.Tell(failure is null ? WriteMessagesSuccessful.Instance : new WriteMessagesFailed(failure, batch.Count));
        var next = 0;
        foreach (var envelope in write.Messages)
        {
            if (envelope is not AtomicWrite)
            {
                actor.Tell(new LoopMessageSuccess(envelope.Payload, instance), envelope.Sender);
                continue;
            }

            var rejection = rejections?.GetValueOrDefault(batch[next]);
            next++;

            // The actor needs its original events. Those in the batch have passed the adapters, and have lost their sender.
            foreach (var message in (IEnumerable<IPersistentRepresentation>)envelope.Payload)
            {
                object answer = (failure, rejection) switch
                {
                    ({ } cause, _) => new WriteMessageFailure(message, cause, instance),
                    (_, { } cause) => new WriteMessageRejected(message, cause, instance),
                    _ => new WriteMessageSuccess(message, instance),
                };
                actor.Tell(answer, message.Sender);
            }
        }
    }
}
