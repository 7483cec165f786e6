using System.Reflection;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Akka.Util.Internal;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Wire;

/// <summary>Keeps a reply that was meant for an earlier process on the same port from completing an <c>Ask</c> of this one.</summary>
/// <remarks>
/// <para>An actor's path has a random uid, but that of an <c>Ask</c> has only a number, and Akka counts from 1 in each process. This class
/// lets it count from a random number instead. A late reply then finds nobody, and becomes a dead letter.</para>
/// <para>An id in our messages would not do. An <c>Ask</c> ends with any message that reaches it, and a region is asked with the user's own
/// messages. No public member of Akka 1.5.75 moves the counter by more than one. Delete this class when
/// tests/Upstream/akka-ask-takes-the-reply-for-an-earlier-process.sh says so.</para>
/// </remarks>
internal static class AskPaths
{
    /// <summary>
    /// The highest number at which the counter starts, which leaves room to count. Two processes with a billion asks each overlap with a
    /// chance of less than one in a billion.
    /// </summary>
    private const long HighestStart = long.MaxValue / 2;

    public static void MakeUnique(ExtendedActorSystem system)
    {
        // Without remoting, no reply outlives its system.
        if (system.Provider is RemoteActorRefProvider provider)
        {
            MakeUnique(system, FieldOf<RemoteActorRefProvider, LocalActorRefProvider>(provider));
        }
    }

    public static void MakeUnique(ActorSystem system, LocalActorRefProvider? provider)
    {
        if (provider is null || FieldOf<LocalActorRefProvider, AtomicCounterLong>(provider) is not { } counter)
        {
            BoundedLog.For(system).Warning(
                "With Akka.NET {0}, AkkaRaft cannot make the paths of Ask unique. After a restart on the same port, an Ask may receive a"
                + " reply that was meant for the previous process. Use RaftClient or Tell instead, or upgrade AkkaRaft.",
                typeof(ActorSystem).Assembly.GetName().Version);
            return;
        }

        counter.GetAndSet(Random.Shared.NextInt64(HighestStart));
    }

    /// <summary>Finds a private field by its type, which is less likely to change than its name.</summary>
    private static TField? FieldOf<TOwner, TField>(TOwner owner)
        where TField : class
    {
        var fields = typeof(TOwner).GetFields(BindingFlags.Instance | BindingFlags.NonPublic);
        return fields.Where(field => field.FieldType == typeof(TField)).ToList() is [var only] ? (TField?)only.GetValue(owner) : null;
    }
}
