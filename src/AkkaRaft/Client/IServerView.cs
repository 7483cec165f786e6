using AkkaRaft.Messages;

namespace AkkaRaft.Client;

/// <summary>What a client knows about the servers that it sends its calls to.</summary>
internal interface IServerView
{
    KnownLeader Leader { get; }

    /// <summary>Why the client knows no server at all, or null.</summary>
    string? WhyNobody { get; }

    /// <summary>Whether all known servers belong to another cluster.</summary>
    bool AreAllForeign { get; }

    /// <summary>Learns what a failure says about the leader.</summary>
    void OnFailure(Answers answers, FailureAnswer answer);

    RequestFacts Facts(TimeSpan askedAt, TimeSpan now);
}
