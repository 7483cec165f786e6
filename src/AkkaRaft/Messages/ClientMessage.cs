using Akka.Event;
using AkkaRaft.Core;

namespace AkkaRaft.Messages;

/// <summary>A batch of requests. A follower may forward a request to the leader, but no request is forwarded twice.</summary>
internal sealed record ClientMessage(params IReadOnlyList<ClientRequest> Requests) : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>The target cluster, or empty if it is not known yet. Servers of other clusters must reject the requests.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>The sender's history, or 0 if it is not known yet. Servers of other histories must reject the requests.</summary>
    public long History { get; init; }

    public Forwarding? Forwarding { get; init; }

    /// <summary>The ids of unanswered requests. The server sends a <see cref="LostAnswer"/> for each that it lacks.</summary>
    public IReadOnlyList<long> Overdue { get; init; } = [];

    /// <summary>The ids of requests whose callers have left. The server drops those that still wait for their admission.</summary>
    public IReadOnlyList<long> Canceled { get; init; } = [];

    /// <summary>How many requests the client has rejected for overload since its last report. The server only counts them.</summary>
    public int Shed { get; init; }

    /// <summary>The <see cref="Answers.Receipt"/> of the last answers that the client has got, or 0.</summary>
    public long Receipt { get; init; }

    /// <summary>An estimate of the serialized size of the requests.</summary>
    public int SizeBytes() => Requests.Sum(request => request.SizeBytes());

    /// <summary>Packs requests into messages of up to <c>maxBytes</c>. A larger request gets its own message.</summary>
    public static IEnumerable<ClientMessage> Split(List<ClientRequest> requests, int maxBytes, string clusterId, long history)
    {
        var first = 0;
        var sizeBytes = 0;
        for (var next = 1; next <= requests.Count; next++)
        {
            sizeBytes += requests[next - 1].SizeBytes();
            if (next == requests.Count || sizeBytes + requests[next].SizeBytes() > maxBytes)
            {
                yield return new ClientMessage(requests[first..next]) { ClusterId = clusterId, History = history };
                first = next;
                sizeBytes = 0;
            }
        }
    }
}

/// <summary>Who has forwarded a message, and to whom.</summary>
internal sealed record Forwarding(string ClusterId, ServerId From, ServerId To);
