using AkkaRaft.Core;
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

    /// <summary>Explains a rejection, with advice that this client's callers can follow.</summary>
    Rejection Explain(Rejection rejected, ServerId server) => rejected.Explain(server);

    RequestDiagnostics Diagnostics(TimeSpan askedAt, TimeSpan now);
}
