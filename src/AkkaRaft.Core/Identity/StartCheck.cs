using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Identity;

/// <summary>What to do with a received message.</summary>
/// <param name="IsInput">Whether to pass the message to the <see cref="RaftServer"/>.</param>
/// <param name="Reply">A message to send, or null.</param>
/// <param name="Proof">If not null, evidence that this server's disk was rolled back. The server must stop.</param>
internal readonly record struct Reception(bool IsInput, RaftMessage? Reply = null, string? Proof = null);

/// <summary>
/// Detects at startup whether the disk was rolled back, for example to an old copy of the data directory. Each server remembers its peers'
/// promises: the latest term and index that they reported as durable. A starting server asks each peer what it remembers, and ignores
/// that peer's messages until it replies. The check sits between the network and <see cref="RaftServer"/>, and has no clock or I/O.
/// </summary>
/// <remarks>
/// Runs need no order: for a server that is still asking, every other run of its data directory is an earlier one. A rollback is detected
/// only if a peer that remembers the lost promise replies. <see cref="RestartGuard"/> gives the peers time for that.
/// </remarks>
/// <param name="id">The server.</param>
/// <param name="start">A random number that identifies this run of the server.</param>
/// <param name="onDisk">The term and the last index on the disk.</param>
/// <param name="isNew">Whether the disk is empty. If so, the server asks its peers but does not wait for their replies.</param>
internal sealed class StartCheck(ServerId id, long start, Promise onDisk, bool isNew)
{
    /// <summary>How many answers are remembered. Limited because any process can claim to be a member.</summary>
    private const int MaxRemembered = 256;

    private readonly Dictionary<ServerId, LastAnswer> _answers = [];

    /// <summary>The answers that the protocol has not been given yet.</summary>
    private readonly List<StartAnswered> _untaken = [];

    /// <summary>What the peers have promised to this run, and to earlier ones.</summary>
    public PeerPromises Promises { get; init; } = new();

    /// <summary>The protocol, whose term and log each answer describes.</summary>
    public ProtocolView? Protocol { get; init; }

    /// <summary>The start id, which every message from this server carries.</summary>
    public long Start => start;

    /// <summary>Whether all the given servers have replied.</summary>
    public bool IsAnsweredBy(IEnumerable<ServerId> servers) => servers.All(IsAnsweredBy);

    /// <summary>Creates an announcement for each of the given servers that has not replied yet.</summary>
    public IEnumerable<StartAnnounced> AnnouncementsTo(IEnumerable<ServerId> servers) =>
        servers.Where(server => !IsAnsweredBy(server)).Select(AnnouncementTo);

    /// <summary>Whether a timer must repeat the question. A group that sleeps instead asks a silent peer when that one starts.</summary>
    public bool NeedsTimer(IReadOnlyList<ServerId> voters) =>
        voters.Count > 0 && (Protocol is { IsGuarded: true } || (Protocol is not { Options.Sleeps: true } && !IsAnsweredBy(voters)));

    /// <summary>Creates the announcements for that timer. While the <see cref="RestartGuard"/> holds, it needs recent answers.</summary>
    public IReadOnlyList<StartAnnounced> RepeatedAnnouncementsTo(IEnumerable<ServerId> voters) =>
        [.. Protocol is { IsGuarded: true } ? voters.Select(AnnouncementTo) : AnnouncementsTo(voters)];

    /// <summary>Returns the answers that have arrived since the last call, as inputs for the protocol.</summary>
    public IReadOnlyList<RaftInput> TakeAnswers(TimeSpan now)
    {
        IReadOnlyList<RaftInput> inputs = [.. _untaken.Select(answered => answered with { Now = now })];
        _untaken.Clear();
        return inputs;
    }

    /// <summary>Records the promise that a peer's message implies, and decides what to do with the message.</summary>
    public Reception Receive(RaftMessage message, long incarnation, long senderStart, long history = 0)
    {
        var from = message.From;
        var directory = (long)StableHash.Empty.Add(from.Value).Add(incarnation).Value;
        Promises.Add(directory, senderStart, Promise.Of(message));
        switch (message)
        {
            case StartAnnounced question:
                var promised = Promises.OfRunsOtherThan(directory, senderStart);
                var reply = new StartAcknowledged(id, from, onDisk.Term, senderStart, question.Round, promised);
                return new Reception(false, Protocol?.Describe(reply) ?? reply);
            case StartAcknowledged answer:
                return OnAcknowledged(answer, incarnation, history);
        }

        if (!_answers.TryGetValue(from, out var last))
        {
            return new Reception(isNew, AnnouncementTo(from));
        }

        // Either the peer has a new data directory, or this is a late message from its former one. A leader that believed a late message
        // would demote a healthy member. So ask again: only the directory that runs now can answer.
        return last.Incarnation == incarnation ? new Reception(true) : new Reception(false, AnnouncementTo(from));
    }

    private Reception OnAcknowledged(StartAcknowledged answer, long incarnation, long history)
    {
        if (answer.Start != start || answer.Round != NextRound(answer.From))
        {
            return new Reception(false);
        }

        if (answer.Promised.CompareTo(onDisk) > 0)
        {
            return new Reception(false, Proof: WhatIsMissing(answer));
        }

        if (_answers.Count == MaxRemembered)
        {
            // Keep the table bounded. The peers that are dropped here will be asked again.
            _answers.Clear();
            _untaken.Clear();
        }

        _answers[answer.From] = new LastAnswer(incarnation, answer.Round);
        _untaken.RemoveAll(earlier => earlier.Answer.From == answer.From);
        _untaken.Add(new StartAnswered(Now: default, answer, history));
        return new Reception(false);
    }

    private string WhatIsMissing(StartAcknowledged answer) =>
        $"{id} has lost data that it acknowledged to {answer.From}: "
        + (answer.Promised.Index > LogIndex.Zero ? $"entry {answer.Promised.Index} in " : "") + $"term {answer.Promised.Term}"
        + $"; its journal ends at entry {onDisk.Index} in term {onDisk.Term}";

    private StartAnnounced AnnouncementTo(ServerId server) => new(id, server, onDisk.Term, NextRound(server));

    private long NextRound(ServerId server) => _answers.GetValueOrDefault(server).Round + 1;

    private bool IsAnsweredBy(ServerId server) => isNew || server == id || _answers.ContainsKey(server);

    private readonly record struct LastAnswer(long Incarnation, long Round);
}
