using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft.Node.Observer;

/// <summary>
/// Proposes the dashboard's writes, and reports their answers. On a leader it also reports their entries, so that the dashboard can follow
/// a proposal whose answer is lost or late.
/// </summary>
/// <param name="system">The node's actor system.</param>
/// <param name="settings">The server's settings.</param>
/// <param name="hasNews">Called when there is a report. It must not block.</param>
internal sealed class ProposalRelay(ActorSystem system, RaftSettings settings, Action hasNews)
{
    // A proposal's number travels to the leader as the end of a trace id. The trace is not sampled, so nothing records it.
    private const string TraceStart = "00-da5b0a2dda5b0a2d";
    private const string TraceEnd = "-0000000000000001-00";
    private const int IdDigits = 16;

    private readonly ActorSelection _raft = system.ActorSelection("/user/raft");
    private readonly AskCodec _codec =
        new(new PayloadCodec(system, settings.AllowJsonPayloads), settings.Protocol.MaxCommandBytes, settings.MaxAnswerBytes);

    private readonly ConditionalWeakTable<EntryPayload, StrongBox<long>> _ids = [];
    private ImmutableList<ProposalReport> _reports = [];

    /// <summary>Returns what a server's log proves about an entry, or null if it proves nothing yet.</summary>
    public static Outcome? OutcomeOf(ProposalEntry awaited, ProtocolView server)
    {
        if (awaited.History != server.History)
        {
            return null;
        }

        if (awaited.Index <= server.LastApplied.Value && server.EntryAt(new LogIndex(awaited.Index)) is { } committed)
        {
            return committed.Term.Value == awaited.Term ? Outcome.Committed : Outcome.Lost;
        }

        // Terms never decrease along a log, so an entry cannot follow a committed one of a later term.
        var isOutrun = awaited.Index > server.CommitIndex.Value && server.EntryAt(server.CommitIndex)?.Term.Value > awaited.Term;
        return isOutrun ? Outcome.Lost : null;
    }

    /// <summary>Proposes a write and reports the answer. No timeout is needed, because the server always replies.</summary>
    public async Task ProposeAsync(ProposedValue proposed)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(proposed.Key), Value = ByteString.CopyFromUtf8(proposed.Value) };
        var ask = _codec.Encode(new Raft.Propose(new StoreRequest(put)));
        var traced = (ProposeRequest)ask.Request with { TraceParent = $"{TraceStart}{proposed.Id:x16}{TraceEnd}" };
        var reply = await _raft.Ask<Raft.Reply>(ask with { Request = traced }, Timeout.InfiniteTimeSpan);
        Report(reply switch
        {
            Raft.Committed { Result: StoreResponse { Body: StoreError error } } =>
                new ProposalReport(proposed.Id, Outcome.Rejected, $"The store refused the write: {error.Text}."),
            Raft.Committed committed => new ProposalReport(proposed.Id, Outcome.Committed, Index: committed.Index.Value),
            Raft.Rejected { Reason: RejectionReason.NoLeaderKnown } rejected =>
                new ProposalReport(proposed.Id, Outcome.Rejected, $"{rejected.Diagnostics.Server} has no leader."),
            Raft.Rejected rejected => new ProposalReport(proposed.Id, Outcome.Rejected, rejected.Message),
            Raft.Indeterminate doubt => new ProposalReport(proposed.Id, Outcome.Unknown, WhyUnknown(doubt)),
            _ => new ProposalReport(proposed.Id, Outcome.Unknown, $"The answer was {reply.GetType().Name}."),
        });
    }

    /// <summary>Notices when a proposal of the dashboard is appended. This runs in the server's actor.</summary>
    public void OnStep(RaftInput input, IReadOnlyList<RaftEffect> effects)
    {
        foreach (var proposal in (input as Propose)?.Proposals ?? [])
        {
            if (IdOf(proposal) is { } id)
            {
                _ids.AddOrUpdate(proposal.Payload, new StrongBox<long>(id));
            }
        }

        for (var i = 0; i < effects.Count; i++)
        {
            if (effects[i] is Persist persist)
            {
                ReportEntriesIn(persist);
            }
        }
    }

    public IReadOnlyList<ProposalReport> DrainReports() => Interlocked.Exchange(ref _reports, []);

    private static long? IdOf(Proposal proposal) =>
        proposal.Request is PendingRequest { Message: ProposeRequest { TraceParent: { } trace } }
        && trace.Length == TraceStart.Length + IdDigits + TraceEnd.Length
        && trace.StartsWith(TraceStart, StringComparison.Ordinal)
        && long.TryParse(trace.AsSpan(TraceStart.Length, IdDigits), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var id)
            ? id
            : null;

    private string WhyUnknown(Raft.Indeterminate doubt) => doubt.Reason switch
    {
        IndeterminateReason.LeadershipLost => $"{doubt.Diagnostics.Server} lost its leadership before it could commit the write.",
        IndeterminateReason.TimedOut => $"A client would have given up after {settings.RequestTimeout.TotalSeconds:0.#} s.",
        _ => doubt.Message,
    };

    private void ReportEntriesIn(Persist persist)
    {
        foreach (var entry in persist.Events.OfType<EntriesAppended>().SelectMany(appended => appended.Entries))
        {
            if (_ids.TryGetValue(entry.Payload, out var id))
            {
                // The dashboard adds the history, which it knows from this node's reports.
                var place = new ProposalEntry(id.Value, History: 0, entry.Index.Value, entry.Term.Value);
                Report(new ProposalReport(id.Value, Outcome.Waiting, Entry: place));
            }
        }
    }

    private void Report(ProposalReport report)
    {
        ImmutableInterlocked.Update(ref _reports, reports => reports.Add(report));
        hasNews();
    }
}
