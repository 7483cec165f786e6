using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using Google.Protobuf;

namespace AkkaRaft.EndToEnd.Etcd;

/// <summary>A gRPC call with one request, which only counts the bytes of its responses. So thousands fit into the test's heap.</summary>
internal sealed class UnbufferedCall(HttpResponseMessage response, Stream body) : IDisposable
{
    private const int HeaderBytes = 5;

    /// <summary>The text of the call's status, once it has ended. Null if it has succeeded.</summary>
    public string? Error => response.TrailingHeaders.Concat(response.Headers)
        .Where(header => header.Key == "grpc-message").Select(header => Uri.UnescapeDataString(header.Value.Single())).SingleOrDefault();

    /// <summary>Returns when the headers of the response have arrived. Only <see cref="SkipAsync"/> reads further.</summary>
    public static async Task<UnbufferedCall> StartAsync(HttpClient connection, string url, IMessage message)
    {
        var frame = new byte[HeaderBytes + message.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - HeaderBytes);
        message.WriteTo(frame.AsSpan(HeaderBytes));
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(frame) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } },
        };
        var response = await connection.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return new UnbufferedCall(response, await response.Content.ReadAsStreamAsync());
    }

    /// <summary>Reads the next response, and returns its size. Returns null if the call has ended.</summary>
    public async Task<int?> SkipAsync()
    {
        var header = new byte[HeaderBytes];
        if (await body.ReadAtLeastAsync(header, HeaderBytes, throwOnEndOfStream: false) == 0)
        {
            return null;
        }

        var size = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1));
        using var buffer = MemoryPool<byte>.Shared.Rent(16 << 10);
        for (var left = size; left > 0; left -= buffer.Memory.Length)
        {
            await body.ReadExactlyAsync(buffer.Memory[..Math.Min(left, buffer.Memory.Length)]);
        }

        return size;
    }

    public void Dispose() => response.Dispose();
}
