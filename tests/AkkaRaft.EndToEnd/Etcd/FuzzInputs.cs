using System.Buffers.Binary;
using System.Collections;
using System.Text;
using System.Text.RegularExpressions;
using Google.Api;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace AkkaRaft.EndToEnd.Etcd;

/// <param name="MayWait">Whether a correct server may keep the call open.</param>
internal sealed record FuzzInput(int Seed, string Path, bool IsJson, bool MayWait, byte[] Body, (string Name, string Value)? Header)
{
    public override string ToString() =>
        $"input {Seed} {Path} {Header} " + (IsJson ? Encoding.ASCII.GetString(Start) : Convert.ToHexString(Start));

    private byte[] Start => Body[..Math.Min(200, Body.Length)];
}

/// <summary>Builds a request for any call from its descriptor, with unusual values, and damages half of them.</summary>
internal sealed class FuzzInputs(int seed)
{
    private static readonly MethodDescriptor[] Methods =
    [
        .. from file in new[] { Etcdserverpb.KV.Descriptor.File, V3Lockpb.Lock.Descriptor.File, V3Electionpb.Election.Descriptor.File }
           from method in file.Services.SelectMany(service => service.Methods)
           where method.GetOptions()?.GetExtension(AnnotationsExtensions.Http) is not null
           from copy in Enumerable.Repeat(method, WeightOf(method))
           select copy,
    ];

    private static readonly Dictionary<MethodDescriptor, string> JsonPaths =
        Methods.Distinct().ToDictionary(method => method, method => method.GetOptions().GetExtension(AnnotationsExtensions.Http).Post);

    private static readonly long[] Numbers = [0, 1, 1, 2, 2, 3, 100, -1, int.MaxValue, 9_000_000_000, long.MaxValue, long.MinValue];
    private static readonly string[] Keys = ["a", "a", "b", "c", "z", "a/", "a/1", "a\0", "\0", "\0", "\u00ff", "\u00ff\u00ff", "\u00c3("];

    // Without "root", no input can enable authentication. Without a valid URL, none makes the node connect anywhere.
    private static readonly string[] Names = ["a", "b", "c", " ", "\0", "\U0001F600", "%s{0}\n", "://[", "$2a$31$", new('n', 300)];

    private static readonly string[] JsonValues =
    [
        "null", "true", "[]", "{}", "[null]", "[[1]]", "[{}]", "\"\"", "-0", "1.5", "1e999", "99999999999999999999", "\"-\"", "\"=\"", "7",
        "\"\\ud800\"", "\"\\u0000\"", "\"key\"", "{\"key\":1,\"key\":2}", new('[', 5000),
    ];

    private static readonly (string, string)[] Headers =
    [
        ("token", ""), ("token", "a.b.c"), ("authorization", "AAAA"), ("authorization", new string('A', 200)), ("hasleader", "true"),
        ("grpc-encoding", "gzip"), ("grpc-timeout", "99999999H"), ("grpc-timeout", "-"), ("token-bin", "*"),
    ];

    private static readonly Regex JsonToken = new("""\{[^{}]*\}|"[^"]*"|\w+""", RegexOptions.Compiled);
    private static readonly Regex JsonScalar = new("""(?<=: )("[^"]*"|\w+)""", RegexOptions.Compiled);
    private readonly Random _random = new(seed);

    /// <param name="revision">A recent revision, so that some numbers refer to history that exists.</param>
    public FuzzInput Draw(long revision)
    {
        var method = Pick(Methods);
        var isJson = OneIn(2) && method.Name != "Downgrade";
        var messages = Enumerable.Range(0, method.IsClientStreaming || OneIn(50) ? _random.Next(5) : 1)
            .Select(_ => Message(method.InputType, revision, depth: 0));
        return new FuzzInput(
            seed, isJson ? JsonPaths[method] : $"/{method.Service.FullName}/{method.Name}", isJson,
            MayWait: method.Name is "Watch" or "Observe" or "Lock" or "Campaign",
            [.. messages.SelectMany(message => isJson ? Json(message) : Frame(message))], OneIn(30) ? Pick(Headers) : null);
    }

    // Password hashes and calls on the whole database are slow by design.
    private static int WeightOf(MethodDescriptor method) => method.Name switch
    {
        "UserAdd" or "UserChangePassword" or "Authenticate" or "Snapshot" or "Defragment" => 1,
        "Txn" or "Put" or "Range" => 1000,
        "DeleteRange" or "Watch" => 300,
        _ => 40,
    };

    private bool OneIn(int count) => _random.Next(count) == 0;

    private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];

    private IMessage Message(MessageDescriptor type, long revision, int depth)
    {
        var message = type.Parser.ParseFrom(ByteString.Empty);
        var chosen = type.Oneofs.Select(oneof => oneof.Fields[_random.Next(oneof.Fields.Count)]).ToList();
        foreach (var field in type.Fields.InFieldNumberOrder().Where(_ => depth < 7))
        {
            var isUsual = field.ContainingOneof is null ? field.FieldNumber == 1 || field.Name == "key" : chosen.Contains(field);
            if (field.IsRepeated)
            {
                for (var count = _random.Next(3); count > 0; count--)
                {
                    ((IList)field.Accessor.GetValue(message)).Add(Value(field, revision, depth));
                }
            }
            else if (isUsual ? !OneIn(30) : OneIn(field.FieldType is FieldType.Bool or FieldType.Int64 or FieldType.Message ? 6 : 2))
            {
                field.Accessor.SetValue(message, Value(field, revision, depth));
            }
        }

        return message;
    }

    private object Value(FieldDescriptor field, long revision, int depth) => field.FieldType switch
    {
        FieldType.Message => Message(field.MessageType, revision, depth + 1),
        FieldType.Bytes => ByteString.CopyFrom(OneIn(500) ? new string('k', _random.Next(70_000)) : Pick(Keys), Encoding.Latin1),
        FieldType.String => Pick(Names),
        FieldType.Bool => true,
        FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, OneIn(20) ? Pick(Numbers) : _random.Next(field.EnumType.Values.Count)),
        FieldType.UInt64 => (ulong)Pick(Numbers),
        _ => field.Name.Contains("rev") && OneIn(2) ? revision + _random.Next(200) : Pick(Numbers),
    };

    private byte[] Json(IMessage message)
    {
        var text = JsonFormatter.Default.Format(message);
        if (OneIn(3) && (OneIn(3) ? JsonToken : JsonScalar).Matches(text) is { Count: > 0 } tokens)
        {
            var token = Pick<Match>(tokens);
            text = text.Remove(token.Index, token.Length).Insert(token.Index, Pick(JsonValues));
        }

        return OneIn(4) ? Damage(Encoding.UTF8.GetBytes(text)) : Encoding.UTF8.GetBytes(text);
    }

    private byte[] Frame(IMessage message)
    {
        for (var levels = OneIn(200) ? _random.Next(150) : 0; levels > 0 && message is Etcdserverpb.TxnRequest txn; levels--)
        {
            message = new Etcdserverpb.TxnRequest { Success = { new Etcdserverpb.RequestOp { RequestTxn = txn } } };
        }

        var payload = OneIn(3) ? Damage(message.ToByteArray()) : message.ToByteArray();
        byte[] frame = [(byte)(OneIn(30) ? 1 : 0), 0, 0, 0, 0, .. payload];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), OneIn(20) ? (int)Pick(Numbers) : payload.Length);
        return OneIn(6) ? Damage(frame) : frame;
    }

    private byte[] Damage(byte[] bytes)
    {
        var at = _random.Next(bytes.Length + 1);
        var head = bytes[..at];
        var tail = bytes[at..];
        byte[] damaged = _random.Next(6) switch
        {
            0 => head,
            1 => [.. head, .. tail.Skip(_random.Next(1, 5))],
            2 => [.. head, .. bytes[_random.Next(at)..]],
            3 => [.. head, .. Enumerable.Repeat((byte)_random.Next(256), Pick([1, 1, 4, 10, 1000])), .. tail],
            _ => [.. head, (byte)(tail.FirstOrDefault() ^ (1 << _random.Next(8))), .. tail.Skip(1)],
        };
        return OneIn(4) ? Damage(damaged) : damaged;
    }
}
