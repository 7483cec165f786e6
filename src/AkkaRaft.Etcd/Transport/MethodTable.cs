using AkkaRaft.Etcd.Proto;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace AkkaRaft.Etcd.Transport;

/// <summary>An RPC of the <c>.proto</c> files, with the row that handles it.</summary>
internal sealed record BoundMethod(MethodDescriptor Descriptor, EtcdMethod Method);

/// <summary>Matches the RPCs of the <c>.proto</c> files with their handlers. A host does not start unless they match exactly.</summary>
internal sealed class MethodTable
{
    public static readonly IReadOnlyList<ServiceDescriptor> Services =
    [
        .. EtcdReflection.Descriptor.Services,
        .. EtcdLockReflection.Descriptor.Services,
        .. EtcdElectionReflection.Descriptor.Services,
        .. HealthReflection.Descriptor.Services,
    ];

    /// <exception cref="InvalidOperationException">An RPC has no handler, a handler has no RPC, or their types differ.</exception>
    public MethodTable(IEnumerable<EtcdMethod> rows)
    {
        var unused = rows.ToDictionary(row => row.Name);
        var methods = new List<BoundMethod>();
        foreach (var descriptor in Services.SelectMany(service => service.Methods))
        {
            var name = $"{descriptor.Service.Name}/{descriptor.Name}";
            if (!unused.Remove(name, out var row))
            {
                throw new InvalidOperationException($"The RPC {name} has no handler. Add a row to {nameof(EtcdMethods)}.");
            }

            var declared = new MethodSignature(descriptor.InputType.ClrType, descriptor.OutputType.ClrType, KindOf(descriptor));
            if (row.Signature != declared)
            {
                throw new InvalidOperationException($"The RPC {name} has the {declared}, but its handler has the {row.Signature}.");
            }

            methods.Add(new BoundMethod(descriptor, row));
        }

        if (unused.Count > 0)
        {
            throw new InvalidOperationException($"No .proto file declares the RPC {unused.Keys.First()}.");
        }

        Methods = methods;
    }

    public IReadOnlyList<BoundMethod> Methods { get; }

    private static MethodType KindOf(MethodDescriptor method) => method switch
    {
        { IsClientStreaming: true, IsServerStreaming: true } => MethodType.DuplexStreaming,
        { IsClientStreaming: true } => MethodType.ClientStreaming,
        { IsServerStreaming: true } => MethodType.ServerStreaming,
        _ => MethodType.Unary,
    };
}
