using System.Buffers;
using System.Net;
using System.Text;
using AkkaRaft.Etcd.Proto;
using AkkaRaft.Etcd.Services;
using AkkaRaft.Etcd.Transport;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Node.Tests.Etcd;

/// <summary>Regression: a node ran out of memory while it parsed transactions with very many compares.</summary>
public sealed class ListLimitTests
{
    private const int Limit = Transaction.MaxOperations;

    [Fact]
    public void The_items_of_nested_transactions_count_together()
    {
        Check(NestedTransaction(items: Limit));

        AssertTooMany(Assert.Throws<RpcException>(() => Check(NestedTransaction(items: Limit + 1))));
    }

    [Fact]
    public void Each_filter_in_a_packed_list_counts()
    {
        var filters = Enumerable.Repeat(default(WatchCreateRequest.Types.FilterType), Limit + 1);

        AssertTooMany(Assert.Throws<RpcException>(() => Check(new WatchRequest { CreateRequest = new() { Filters = { filters } } })));
    }

    [Fact]
    public void A_value_that_looks_like_many_items_passes()
    {
        var put = new PutRequest { Value = NestedTransaction(items: 10 * Limit).ToByteString() };

        Check(new TxnRequest { Success = { new RequestOp { RequestPut = put } } });
    }

    [Fact]
    public async Task Json_has_the_same_limit()
    {
        await ReadJsonAsync(NestedTransaction(items: Limit));

        AssertTooMany(await Assert.ThrowsAsync<RpcException>(() => ReadJsonAsync(NestedTransaction(items: Limit + 1))));
    }

    /// <summary>The outer transaction has one operation and a hundred compares, and the inner one has the rest.</summary>
    private static TxnRequest NestedTransaction(int items)
    {
        var inner = new TxnRequest { Compare = { Enumerable.Repeat(new Compare(), items - 101) } };
        return new TxnRequest { Compare = { Enumerable.Repeat(new Compare(), 100) }, Success = { new RequestOp { RequestTxn = inner } } };
    }

    private static void Check(IMessage request) => ListLimit.Check(new ReadOnlySequence<byte>(request.ToByteArray()), request.Descriptor);

    private static async Task ReadJsonAsync(IMessage request)
    {
        var http = new DefaultHttpContext();
        http.Features.Set(new EtcdConnection(IPAddress.Loopback, ticket: null!));
        http.Request.Body = new MemoryStream(Encoding.ASCII.GetBytes(JsonFormatter.Default.Format(request)));
        var reservation = new Reservation(new RequestBudget(int.MaxValue), http, TimeProvider.System);

        await JsonRequests.ReadAllAsync(http.Request, reservation, request.Descriptor, int.MaxValue).FirstAsync();
    }

    private static void AssertTooMany(RpcException refusal) =>
        Assert.Equal("etcdserver: too many operations in txn request", refusal.Status.Detail);
}
