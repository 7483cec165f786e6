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
/// Replies must echo the server's start id, so a reply from before a restart cannot raise a false alarm. A rollback is detected
/// only if a peer that remembers the lost promise replies. Peers forget promises when they restart.
/// </remarks>
/// <param name="id">The server.</param>
/// <param name="start">An id that increases with each restart, such as a timestamp. It is raised if a peer saw a larger one.</param>
/// <param name="onDisk">The term and the last index on the disk.</param>
/// <param name="isNew">Whether the disk is empty. If so, the server asks its peers but does not wait for their replies.</param>
internal sealed class StartCheck(ServerId id, long start, Promise onDisk, bool isNew)
{
    /// <summary>How many peers are remembered. Limited because any process can claim to be a member.</summary>
    private const int MaxRemembered = 256;

    /// <summary>The exclusive upper limit of start ids. It stops a peer's reply from pushing our own start id out of range.</summary>
    private const long StartLimit = long.MaxValue / 2;

    private readonly HashSet<ServerId> _answered = [];
    private readonly Dictionary<ServerId, Remembered> _remembered = [];
    private long _received;

    /// <summary>The start id, which every message from this server carries.</summary>
    public long Start { get; private set; } = start;

    /// <summary>Whether all the given servers have replied.</summary>
    public bool IsAnsweredBy(IEnumerable<ServerId> servers) => servers.All(IsAnsweredBy);

    /// <summary>Creates an announcement for each of the given servers that has not replied yet.</summary>
    public IEnumerable<StartAnnounced> AnnouncementsTo(IEnumerable<ServerId> servers) =>
        servers.Where(server => !IsAnsweredBy(server)).Select(AnnouncementTo);

    /// <summary>Records the promise that a peer's message implies, and decides what to do with the message.</summary>
    public Reception Receive(RaftMessage message, long incarnation, long start)
    {
        if (start >= StartLimit || message is StartAcknowledged { LatestStart: >= StartLimit - 1 })
        {
            return new Reception(false);
        }

        var sender = Remember(message.From, incarnation, start);
        if (start < sender.Start)
        {
            return new Reception(false, AcknowledgementTo(message.From, start, sender));
        }

        sender.Promised = Promise.Max(sender.Promised, Promise.Of(message));
        return message switch
        {
            StartAnnounced => new Reception(false, AcknowledgementTo(message.From, start, sender)),
            StartAcknowledged answer => OnAcknowledged(answer),
            _ when !_answered.Contains(message.From) => new Reception(isNew, AnnouncementTo(message.From)),
            _ => new Reception(true),
        };
    }

    private Reception OnAcknowledged(StartAcknowledged answer)
    {
        if (answer.Start != Start)
        {
            return new Reception(false);
        }

        if (answer.LatestStart > Start)
        {
            // The clock has gone backward since the last start. Raise our start id, or peers would ignore our messages as stale.
            Start = answer.LatestStart + 1;
            _answered.Clear();
            return new Reception(false, AnnouncementTo(answer.From));
        }

        if (answer.Promised.CompareTo(onDisk) > 0)
        {
            return new Reception(false, Proof: WhatIsMissing(answer));
        }

        if (_answered.Count == MaxRemembered)
        {
            // Keep the set bounded. The peers that are dropped here will be asked again.
            _answered.Clear();
        }

        _answered.Add(answer.From);
        return new Reception(false);
    }

    private string WhatIsMissing(StartAcknowledged answer) =>
        $"{id} has lost data that it acknowledged to {answer.From}: "
        + (answer.Promised.Index > LogIndex.Zero ? $"entry {answer.Promised.Index} in " : "") + $"term {answer.Promised.Term}"
        + $"; its journal ends at entry {onDisk.Index} in term {onDisk.Term}";

    private StartAnnounced AnnouncementTo(ServerId server) => new(id, server, onDisk.Term, Start);

    private bool IsAnsweredBy(ServerId server) => isNew || server == id || _answered.Contains(server);

    private StartAcknowledged AcknowledgementTo(ServerId server, long start, Remembered sender) =>
        new(id, server, onDisk.Term, start, sender.Start, sender.Before);

    private Remembered Remember(ServerId server, long incarnation, long start)
    {
        if (!_remembered.TryGetValue(server, out var known))
        {
            if (_remembered.Count == MaxRemembered)
            {
                _remembered.Remove(_remembered.MinBy(other => other.Value.ReceivedAt).Key);
            }

            known = new Remembered(incarnation, start);
            _remembered.Add(server, known);
        }
        else if (known.Incarnation != incarnation && start > known.Start)
        {
            // The peer has a new data directory, which has promised nothing.
            known = new Remembered(incarnation, start);
            _remembered[server] = known;
        }
        else if (start > known.Start)
        {
            known.Start = start;
            known.Before = known.Promised;
        }

        known.ReceivedAt = ++_received;
        return known;
    }

    /// <summary>What a peer with one data directory has promised.</summary>
    private sealed class Remembered(long incarnation, long start)
    {
        public long Incarnation => incarnation;

        public long ReceivedAt { get; set; }

        public long Start { get; set; } = start;

        public Promise Promised { get; set; }

        /// <summary>The largest promise that the peer made before its latest restart.</summary>
        public Promise Before { get; set; }
    }
}
