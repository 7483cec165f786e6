using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Tests.Wire.RoundTrips;

/// <summary>Puts a value into the state of a state machine, and takes it through a snapshot as a server does.</summary>
internal static class HeldState
{
    /// <exception cref="SerializationException">The type or the snapshot is refused.</exception>
    public static object ThroughSnapshot(object value)
    {
        var restored = Create(value);
        new SnapshotFileReader(new MemoryStream(Verified(value))).Restore(restored);
        return restored.Query("get")!;
    }

    /// <summary>Returns the snapshot that a server would keep.</summary>
    public static byte[] Verified(object value)
    {
        var machine = Create(value);
        machine.Apply(new LogIndex(1), "set");
        var header = new SnapshotHeader("held", new LogIndex(1), new Term(1), ClusterConfiguration.Empty);
        using var file = new MemoryStream();
        try
        {
            using var snapshot = SnapshotReadBack.Capture(machine, factory: null!, header, new SessionTable<Answer>().Capture());
            snapshot.WriteTo(file, header);
            snapshot.Verify(new MemoryStream(file.ToArray()));
        }
        catch (UnrestorableStateException refusal)
        {
            throw new SerializationException(refusal.Message, refusal);
        }

        return file.ToArray();
    }

    public static string RefusalOf(object value) => Assert.Throws<SerializationException>(() => ThroughSnapshot(value)).Message;

    private static ISnapshotStateMachine Create(object value) => (ISnapshotStateMachine)typeof(Holder<>).MakeGenericType(value.GetType())
        .GetConstructors()[0].Invoke(System.Reflection.BindingFlags.DoNotWrapExceptions, binder: null, [value], culture: null);

    private sealed class Holder<T>(T value) : StateMachine<T?, string, string>(null)
        where T : class
    {
        public override (T? State, object? Result) Apply(T? state, string command) => (value, null);

        public override object? Query(T? state, string query) => state;
    }
}
