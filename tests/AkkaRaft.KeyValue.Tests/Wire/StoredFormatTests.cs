using System.Collections;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Testing;
using FsCheck;
using FsCheck.Fluent;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace AkkaRaft.KeyValue.Tests.Wire;

/// <summary>The store reads whatever it writes. The generators follow the schemas, so they cover each new command and field.</summary>
public sealed class StoredFormatTests
{
    private const int MaxDepth = 3;

    /// <summary>A few ordinary values make commands collide on the same keys, leases and users.</summary>
    private static readonly Gen<long> Numbers = Gen.OneOf(Extremes.AnyLong, Gen.Elements(0L, 1L));

    private static readonly Gen<string> Texts = Gen.OneOf(Extremes.Text, Gen.Elements("root", "a"));

    private static readonly Gen<ByteString> Bytes = Gen.OneOf(
        Extremes.Bytes.Select(bytes => ByteString.CopyFrom(bytes)), Gen.Elements(ByteString.Empty, TestStore.Bytes("a")));

    private static readonly Gen<IMessage> Commands = Gen.Frequency(
        StoreMessages.All.Where(row => row.IsAccepted).Select(row => (WeightOf(row), MessageOf(row.Create().Descriptor, depth: 0))));

    private readonly KeyValueSerializer _serializer = new(null!);

    [Fact]
    public void Each_message_comes_back()
    {
        var messages = Gen.OneOf(StoreMessages.All.Select(row => MessageOf(row.Create().Descriptor, depth: 0)));
        Extremes.ForAll(messages.Zip(Extremes.AnyLong).Zip(Extremes.Flag), count: 500, assert: values =>
        {
            var ((body, revision), flag) = values;
            var request = new StoreRequest(body, flag ? new string('t', byte.MaxValue) : "") { IsMemoryFull = flag };
            var response = new StoreResponse(body, revision, flag);

            Assert.Equal(request, ReadBack(request));
            Assert.Equal(response, ReadBack(response));
        });
    }

    [Fact]
    public void The_state_comes_back_after_any_commands() => Extremes.ForAll(Commands.ArrayOf(40).Zip(Extremes.Utc), values =>
    {
        var (commands, restoredAt) = values;
        var store = new TestStore();
        foreach (var (number, command) in commands.Index())
        {
            ApplyIfAccepted(store, command);
            if (number % 10 == 9)
            {
                store.AdvanceTime(seconds: number * number);
                AssertComesBack(store);
            }
        }

        store.BeginHistory(new HistoryStart(HistoryStart.NewId(restoredAt, random: 0)));
        AssertComesBack(store);
    });

    [Fact]
    public void An_import_is_refused_or_leaves_room_for_later_writes()
    {
        var keys = Extremes.AnyLong.ArrayOf(3).Select(numbers => new Proto.KeyValue
        {
            Key = TestStore.Bytes("a"),
            CreateRevision = numbers[0],
            ModRevision = numbers[1],
            Version = numbers[2],
        });

        Extremes.ForAll(keys.Zip(Extremes.AnyLong), count: 1000, assert: values =>
        {
            var (key, revision) = values;
            var store = new TestStore();
            store.Apply(new BeginImport { Id = 1 });
            ApplyIfAccepted(store, new ImportPart { Id = 1, Keys = { key } });
            store.Apply(new FinishImport { Id = 1, KeyCount = 1, Hash = $"{StoreImport.HashOf(key):x32}", Revision = revision });

            store.Set("a", "later");

            Assert.True(store.Revision > 0);
            Assert.NotNull(store.Get("a"));
            AssertComesBack(store);
        });
    }

    [Theory]
    [InlineData(long.MaxValue, 1)]
    [InlineData(1, long.MaxValue)]
    public void An_imported_key_whose_numbers_would_overflow_is_rejected(long revision, long version)
    {
        var key = new Proto.KeyValue { Key = TestStore.Bytes("a"), ModRevision = revision, Version = version };

        Assert.NotNull(new KeyValueStore().Accepts(new StoreRequest(new ImportPart { Keys = { key } })).Reason);
    }

    private void ApplyIfAccepted(TestStore store, IMessage command)
    {
        var request = ReadBack(new StoreRequest(command));
        if (store.Machine.Accepts(request).Reason is null)
        {
            // A session keeps the response.
            var response = store.Apply(request.Body);
            Assert.Equal(response, ReadBack(response));
        }
    }

    private static void AssertComesBack(TestStore store)
    {
        var snapshot = store.Snapshot();

        var restored = TestStore.Restored(snapshot);

        Assert.Equal(store.Machine.Digest, restored.Machine.Digest);
        Assert.True(snapshot.AsSpan().SequenceEqual(restored.Snapshot()));
    }

    private T ReadBack<T>(T message)
        where T : notnull => (T)_serializer.FromBinary(_serializer.ToBinary(message), _serializer.Manifest(message));

    /// <summary>Writes are more frequent than the others. A running import would refuse them all, so that is rare.</summary>
    private static int WeightOf(StoreMessage row) => row.Create() switch
    {
        PutRequest or TxnRequest or GrantLease => 30,
        BeginImport => 1,
        _ => 3,
    };

    private static Gen<IMessage> MessageOf(MessageDescriptor type, int depth)
    {
        var fields = type.Fields.InFieldNumberOrder().Where(field => depth < MaxDepth || field.FieldType != FieldType.Message).ToList();
        var values = fields.Select(field => ValueOf(field, depth).UpTo(field.IsRepeated ? 2 : 1));
        return Gen.CollectToArray(values, each => each).Select(chosen =>
        {
            var message = type.Parser.ParseFrom(ByteString.Empty);
            foreach (var (field, items) in fields.Zip(chosen))
            {
                Array.ForEach(items, item => Set(message, field, item));
            }

            return message;
        });
    }

    private static void Set(IMessage message, FieldDescriptor field, object value)
    {
        if (field.IsRepeated)
        {
            ((IList)field.Accessor.GetValue(message)).Add(value);
        }
        else
        {
            field.Accessor.SetValue(message, value);
        }
    }

    private static Gen<object> ValueOf(FieldDescriptor field, int depth) => field.FieldType switch
    {
        FieldType.Bool => Extremes.Flag.Select(object (flag) => flag),
        FieldType.Int64 or FieldType.SInt64 or FieldType.SFixed64 => Numbers.Select(object (number) => number),
        FieldType.UInt64 or FieldType.Fixed64 => Numbers.Select(object (number) => (ulong)number),
        FieldType.Int32 or FieldType.SInt32 => Extremes.AnyInt.Select(object (number) => number),
        FieldType.UInt32 => Extremes.AnyInt.Select(object (number) => (uint)number),
        FieldType.String => Texts.Select(object (text) => text),
        FieldType.Bytes => Bytes.Select(object (bytes) => bytes),
        FieldType.Enum => Gen.OneOf(Gen.Choose(0, 4), Extremes.AnyInt).Select(number => Enum.ToObject(field.EnumType.ClrType, number)),
        FieldType.Message => MessageOf(field.MessageType, depth + 1).Select(object (message) => message),
        _ => throw new NotSupportedException($"There is no generator for {field.FullName}."),
    };
}
