using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Persistence;
using AkkaRaft.Sharding;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>Lists every Protobuf field and enum value of the packages, and the manifests of the key-value store.</summary>
internal static class WireSchema
{
    public static IEnumerable<string> Lines()
    {
        var messages = new[] { typeof(Raft), typeof(KeyValueStore), typeof(RaftRegion), typeof(RaftPersistence) }
            .SelectMany(type => type.Assembly.GetTypes())
            .Where(type => type.IsAssignableTo(typeof(IMessage)) && !type.IsAbstract)
            .Select(type => ((IMessage)Activator.CreateInstance(type)!).Descriptor);
        var manifests = StoreMessages.All.Select(row => $"manifest {row.Manifest} = {row.Create().Descriptor.FullName}");
        return messages.SelectMany(message => message.Fields.InFieldNumberOrder()).SelectMany(LinesOf)
            .Concat(manifests).Distinct().Order(StringComparer.Ordinal);
    }

    private static IEnumerable<string> LinesOf(FieldDescriptor field)
    {
        var type = field.FieldType switch
        {
            FieldType.Message => field.MessageType.FullName,
            FieldType.Enum => field.EnumType.FullName,
            var plain => $"{plain}",
        };
        var values = field.FieldType == FieldType.Enum ? field.EnumType.Values : [];
        return
        [
            $"field {field.FullName} = {field.FieldNumber} {(field.IsRepeated ? "repeated " : "")}{type}",
            .. values.Select(value => $"value {value.FullName} = {value.Number}"),
        ];
    }
}
