using AkkaRaft.Etcd.Transport;

namespace AkkaRaft.Node.Tests.Etcd;

/// <summary><c>AddEtcd</c> builds this table, so a host does not start if an RPC and its handler do not match.</summary>
public sealed class MethodTableTests
{
    private static EtcdMethod Put => EtcdMethods.All.Single(method => method.Name == "KV/Put");

    [Fact]
    public void Every_RPC_has_a_handler()
    {
        var declared = MethodTable.Services.SelectMany(service => service.Methods);

        var table = new MethodTable(EtcdMethods.All);

        Assert.Equal(declared, table.Methods.Select(bound => bound.Descriptor));
    }

    [Fact]
    public void An_RPC_without_a_handler_is_refused() =>
        Assert.All(EtcdMethods.All, missing => AssertRefused(missing.Name, Without(missing.Name)));

    [Fact]
    public void A_handler_without_an_RPC_is_refused() => AssertRefused("KV/Post", [.. EtcdMethods.All, Put with { Name = "KV/Post" }]);

    [Fact]
    public void A_handler_of_other_messages_is_refused() =>
        AssertRefused("KV/Range", [.. Without("KV/Range"), Put with { Name = "KV/Range" }]);

    [Fact]
    public void Every_RPC_of_etcd_has_its_own_JSON_paths()
    {
        var ofEtcd = EtcdMethods.All.Where(method => !method.Name.StartsWith("Health/", StringComparison.Ordinal)).ToList();

        Assert.All(ofEtcd, method => Assert.NotEmpty(method.JsonPaths));
        Assert.Distinct(ofEtcd.SelectMany(method => method.JsonPaths));
    }

    private static IEnumerable<EtcdMethod> Without(string name) => EtcdMethods.All.Where(method => method.Name != name);

    private static void AssertRefused(string name, IEnumerable<EtcdMethod> rows)
    {
        var refusal = Assert.Throws<InvalidOperationException>(() => new MethodTable(rows));
        Assert.Contains(name, refusal.Message);
    }
}
