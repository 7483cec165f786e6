using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Persistence.Journal;
using Akka.Serialization;

namespace AkkaRaft.Persistence.Tests.Harness;

/// <summary>An event with a serializer of its own. With the text "unwritable" or "unreadable", that serializer throws.</summary>
public sealed record Note(string Text);

/// <summary>An event that <see cref="Adapter"/> tags.</summary>
public sealed record Labeled(string Text, string[] Tags);

/// <summary>An event that <see cref="Adapter"/> reads as any number of strings.</summary>
public sealed record Bundle(string[] Items);

/// <summary>An event that <see cref="Adapter"/> writes as a <see cref="Note"/>, and reads from the manifest that it gets.</summary>
public sealed record Versioned(string Manifest);

/// <summary>An event that has an actor's address.</summary>
public sealed record Pointer(IActorRef Actor);

public sealed class NoteSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    public override int Identifier => 9001;

    public override string Manifest(object o) => "note";

    public override byte[] ToBinary(object obj) => obj is Note("unwritable")
        ? throw new SerializationException("This note cannot be written.")
        : Encoding.UTF8.GetBytes(((Note)obj).Text);

    public override object FromBinary(byte[] bytes, string manifest) => Encoding.UTF8.GetString(bytes) switch
    {
        "unreadable" => throw new SerializationException("This note cannot be read."),
        var text => new Note(text),
    };
}

public sealed class Adapter : IEventAdapter
{
    public string Manifest(object evt) => (evt as Versioned)?.Manifest ?? "";

    public object ToJournal(object evt) => evt switch
    {
        Labeled labeled => new Tagged(labeled.Text, labeled.Tags),
        Versioned("throws") => throw new InvalidOperationException("This adapter is broken."),
        Versioned => new Note("versioned"),
        _ => evt,
    };

    public IEventSequence FromJournal(object evt, string manifest) => evt switch
    {
        Bundle bundle => EventSequence.Create([.. bundle.Items.Cast<object>()]),
        Note("versioned") => EventSequence.Single(new Versioned(manifest)),
        _ => EventSequence.Single(evt),
    };
}

public static class Events
{
    /// <summary>The serializer, and the adapter for a journal's section.</summary>
    public static string Hocon(string journal) =>
        $$"""
        akka.actor.serializers.note = "{{NameOf<NoteSerializer>()}}"
        akka.actor.serialization-bindings { "{{NameOf<Note>()}}" = note }
        {{journal}} {
          event-adapters.test = "{{NameOf<Adapter>()}}"
          event-adapter-bindings {
            "{{NameOf<Labeled>()}}" = test, "{{NameOf<Bundle>()}}" = test
            "{{NameOf<Versioned>()}}" = test, "{{NameOf<Note>()}}" = test
          }
        }
        """;

    public static string NewId() => $"{Guid.NewGuid():N}";

    public static object[] Numbered(int count, int from = 1) => [.. Enumerable.Range(from, count).Select(number => $"event {number}")];

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";
}
