using System.Buffers.Binary;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>
/// One try by a client. Without a session, a retry could apply twice, so it is a separate operation in the history; in a session, it is the
/// same operation. An operation writes its own number, so every value identifies its origin.
/// </summary>
internal sealed class Attempt
{
    public Attempt(long number, int client, RegisterInput? input)
    {
        Number = number;
        Client = client;
        Input = input;
        First = this;
        Tries = 1;
    }

    private Attempt(long number, Attempt first)
    {
        Number = number;
        Client = first.Client;
        Input = first.Input;
        Payload = first.Payload;
        History = first.History;
        First = first;
        first.Tries++;
    }

    public long Number { get; }

    public int Client { get; }

    /// <summary>The register operation; null for a request that opens a session.</summary>
    public RegisterInput? Input { get; }

    /// <summary>The first try of the same operation.</summary>
    public Attempt First { get; }

    /// <summary>The history that the client believed in.</summary>
    public ClusterHistory? History { get; set; }

    /// <summary>An administrator's request; null for all other attempts.</summary>
    public Administration? Administration { get; init; }

    public bool IsRead => Input is ReadRegister;

    /// <summary>What the answer to a read must include, and who gives it.</summary>
    public ReadConsistency Consistency { get; init; }

    public TimeSpan MaxAge { get; init; }

    /// <summary>The entry that the answer to a read at an index must include.</summary>
    public long AtIndex { get; init; }

    /// <summary>Whether the answer belongs to the history that must be linearizable.</summary>
    public bool IsLinearizable => Consistency is ReadConsistency.Linearizable or ReadConsistency.LinearizableLocal;

    /// <summary>When it was sent.</summary>
    public long AskedAt { get; set; }

    /// <summary>For a read in a search, where time stands still: the last entry that was committed when the read was sent.</summary>
    public long? MustSee { get; set; }

    /// <summary>On the first try: the operation in the client history.</summary>
    public Operation<RegisterInput, RegisterOutput>? Operation { get; set; }

    /// <summary>On the first try: how many times the operation was sent.</summary>
    public int Tries { get; private set; }

    /// <summary>On the first try: how many tries were rejected, and so must never take effect.</summary>
    public int Rejections { get; set; }

    /// <summary>On the first try: how many times the operation appears in the log.</summary>
    public int Commits { get; set; }

    /// <summary>On the first try: the index at which the operation took effect; 0 until it has.</summary>
    public long CommittedAt { get; set; }

    /// <summary>On the first try: the operation's result when it took effect.</summary>
    public RegisterOutput Output { get; set; }

    /// <summary>The answer that the client received; null while it waits, and stays null if it gave up.</summary>
    public Answer? Answer { get; set; }

    /// <summary>The payload of the log entry; null for a read.</summary>
    public EntryPayload? Payload { get; private set; }

    /// <summary>Null unless the state machine fails at this command.</summary>
    public Remedy? Remedy { get; private set; }

    /// <summary>On the first try: what the command does with timers and events; null for all other requests.</summary>
    public Act? Act { get; init; }

    /// <summary>The term in which the client sends the command again; 0 if no earlier try can be in a log.</summary>
    public Term RetriedIn { get; set; }

    /// <summary>The position of a subscriber that reads events.</summary>
    public long? EventsAfter { get; init; }

    /// <summary>How long the state machine works on it. Only a request with a cost passes the admission control.</summary>
    public long Cost { get; init; }

    public TimeSpan TimeLeft { get; init; }

    /// <summary>How long it has waited for its admission.</summary>
    public TimeSpan QueueDelay { get; set; }

    /// <summary>Receives the answer instead of <see cref="Client"/>.</summary>
    public Action<Answer>? OnAnswer { get; set; }

    public static long NumberOf(Command command) => BinaryPrimitives.ReadInt64LittleEndian(command.Data.Span);

    /// <summary>A retry of the same operation.</summary>
    public Attempt Again(long number) => new(number, First);

    /// <summary>A command: the number, and padding so that sizes differ.</summary>
    public Command MakeCommand(int padding)
    {
        var data = new byte[8 + padding];
        BinaryPrimitives.WriteInt64LittleEndian(data, Number);
        var command = new Command(1, "", data);
        Payload = command;
        return command;
    }

    /// <summary>Puts the command into a session.</summary>
    public void MakeSessionCommand(SessionId session, long sequence, long acknowledged, int padding) =>
        Payload = new SessionCommand(session, sequence, acknowledged, MakeCommand(padding));

    public void MakePoison(Remedy remedy) => (Payload, Remedy) = (MakeCommand(padding: 0), remedy);

    public void MakeDecision(EntryPayload decision) => Payload = decision;

    public void MakeOpenSession(TimeSpan timeout, SessionId id) => Payload = new OpenSession(timeout, id);

    public override string ToString() => $"client {Client} attempt {Number} ({(object?)Input ?? (object?)Payload ?? Administration})";
}

/// <summary>A server's answer to a client: a result or a failure.</summary>
/// <param name="Output">The result.</param>
/// <param name="Failure">Why there is none.</param>
/// <param name="Index">The entry that gave the result, or the last one that the answer to a read includes.</param>
internal sealed record Answer(RegisterOutput Output, RequestFailure? Failure, long Index)
{
    /// <summary>The answer to a subscriber.</summary>
    public EventPage? Page { get; init; }
}
