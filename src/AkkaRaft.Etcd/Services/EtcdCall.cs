using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Etcd.Services;

/// <summary>Sends a message on a stream. Set <c>hasMore</c> to delay the flush until the next message.</summary>
internal delegate Task Send<in T>(T message, bool hasMore = false);

/// <summary>One call of a client, over gRPC or JSON.</summary>
internal sealed record EtcdCall(LocalMember Member, EtcdOptions Options, string Token, HttpContext Http)
{
    /// <summary>etcd's limit on the size of a request includes the header of its log entry.</summary>
    private const int EntryHeaderBytes = 17;

    /// <summary>Cancelled when the call ends or the member stops serving. Set only for streams, locks and elections.</summary>
    public CancellationToken Ended { get; init; }

    public LocalClient Store => Member.Store;

    /// <summary>A response's header. Responses that are not about the store have the revision 0.</summary>
    public ResponseHeader Header(long revision = 0) => Member.Header(revision);

    /// <summary>Commits a command. The response may be an error of the store.</summary>
    public ValueTask<StoreResponse> WriteAsync(IMessage command)
    {
        if (command.CalculateSize() + EntryHeaderBytes > Options.MaxRequestBytes)
        {
            throw EtcdErrors.Of(StoreErrors.TooLarge);
        }

        return Store.WriteAsync(command, Token);
    }

    /// <summary>Commits a command whose response consists of a header. Throws if the store refuses it.</summary>
    public async ValueTask<ResponseHeader> CommitAsync(IMessage command)
    {
        var response = await WriteAsync(command);
        return Header(response.OrThrow().Revision);
    }

    public ValueTask<StoreResponse> QueryAsync(IMessage query) => Store.QueryAsync(query, Token);

    public Task RequireRootAsync() => Store.RequireRootAsync(Token);
}
