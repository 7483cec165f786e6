using System.Reflection;
using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Replay;
using AkkaRaft.Settings;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>
/// Opens the past of a cluster with your own state machine, without a cluster. It applies the entries as a server does, calls no event
/// handler, and changes none of the files. Not thread-safe.
/// </summary>
/// <remarks>
/// A replay begins at the oldest state that its entries continue. Each member that reads entries throws
/// <see cref="ReplayFailedException"/> at a gap, at damage, and where this code throws or does not reproduce a recorded digest.
/// </remarks>
public sealed partial class RaftReplay : IAsyncDisposable
{
    private readonly ReplayCursor _cursor;
    private readonly PayloadCodec _codec;
    private readonly OfflineJournal? _ownSystem;
    private readonly DirectoryInfo _work;

    private RaftReplay(RecordedPast past, Func<IStateMachine> stateMachine, RaftServerOptions? options, ActorSystem? system)
    {
        if (system is null)
        {
            var needed = stateMachine().GetType().GetCustomAttribute<DefaultConfigAttribute>()?.Config;
            _ownSystem = new OfflineJournal(needed?.WithFallback(Raft.DefaultConfig) ?? Raft.DefaultConfig, []);
            system = _ownSystem.System;
        }

        Raft.Prepare(system);
        _codec = new PayloadCodec(system, SettingsReader.WithDefaults(system.Settings.Config).Switch("akka-raft.allow-json-payloads"));
        _work = Directory.CreateTempSubdirectory("akkaraft-replay-");
        var settings = RaftSettings.ForReplay(past.ClusterId, _work.FullName, options?.StorageEngine);
        _cursor = new ReplayCursor(past, settings, stateMachine, _codec);
    }

    /// <summary>The last entry that the state includes.</summary>
    public LogIndex Index => _cursor.State.Index;

    /// <summary>The time of that entry; null if no entry up to it has one.</summary>
    public DateTimeOffset? Time => _cursor.State.Time is { Ticks: > 0 } time ? new DateTimeOffset(time) : null;

    /// <summary>The last entry that the files had when they were opened.</summary>
    public LogIndex LastIndex => _cursor.Past.Last;

    /// <summary>Opens backups and their archive. The cluster may be running.</summary>
    /// <param name="path">
    /// A <see cref="RaftServerOptions.BackupDirectory"/>, which stands for its latest history; an <c>.archive</c> folder in it, which
    /// stands for that history; or one backup, which is continued by the archive next to it, if there is one.
    /// </param>
    /// <param name="stateMachine">Creates a new, empty state machine in each call.</param>
    /// <param name="options">
    /// <c>UseStateOnDisk</c> keeps the rows in the folder for temporary files. <c>ClusterId</c> chooses among clusters that share the
    /// directory. The other options are ignored.
    /// </param>
    /// <param name="system">An actor system with your Akka serializers, if you use any.</param>
    /// <exception cref="ReplayFailedException">The path has no past of this state machine, or that of several clusters.</exception>
    public static async Task<RaftReplay> OpenAsync(
        string path, Func<IStateMachine> stateMachine, RaftServerOptions? options = null, ActorSystem? system = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        var name = NewInstanceFrom(stateMachine).StateMachineName;
        var fullPath = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        RecordedPast Find() => ArchivedPast.Find(fullPath, header => header.WhyNotFor(name), options?.ClusterId, takesLatestHistory: true);
        var past = await FindAsync(() => Task.Run(Find)).ConfigureAwait(false);
        return options?.ClusterId is { } wanted && wanted != past.ClusterId
            ? throw new ReplayFailedException($"{fullPath} has the cluster '{past.ClusterId}', and not '{wanted}'.", LogIndex.Zero)
            : new RaftReplay(past, stateMachine, options, system);
    }

    /// <summary>Opens a copy of a server's data directory. It ends at the last entry that is known to be committed.</summary>
    /// <param name="server">Where the data is, such as <c>new RaftServerOptions().UseSqlite("copy")</c>, and how it keeps its rows.</param>
    /// <param name="stateMachine">Creates a new, empty state machine in each call.</param>
    /// <param name="system">An actor system with your Akka serializers, if you use any.</param>
    /// <exception cref="ArgumentException"><paramref name="server"/> selects no journal.</exception>
    /// <exception cref="ReplayFailedException">The data is missing or damaged, or is that of a region or another state machine.</exception>
    public static async Task<RaftReplay> OpenAsync(RaftServerOptions server, Func<IStateMachine> stateMachine, ActorSystem? system = null)
    {
        RaftData.RequireJournal(server);
        var empty = NewInstanceFrom(stateMachine);
        var past = await FindAsync(() => DirectoryPast.ReadAsync(server, empty)).ConfigureAwait(false);
        return new RaftReplay(past, stateMachine, server, system);
    }

    /// <summary>Goes to the state after an entry, forward or backward. It begins at the latest backup before that entry.</summary>
    public void MoveTo(LogIndex index) => _cursor.MoveTo(new ReplayPoint(Index: index));

    /// <summary>Goes to the state at a time, by the clocks of the leaders. It refuses a time after the last entry.</summary>
    public void MoveTo(DateTimeOffset time) => _cursor.MoveTo(new ReplayPoint(Time: time.UtcDateTime));

    /// <summary>
    /// Applies one command at a time, from here to the end. During each step, the replay has the state after it. A retry that a session has
    /// recognized is not a step.
    /// </summary>
    public IEnumerable<Step> Steps()
    {
        while (true)
        {
            var state = _cursor.State;
            state.Recorder.Begin();
            var applied = _cursor.ApplyNext();
            var events = state.Recorder.End();
            if (applied is null)
            {
                yield break;
            }

            if (Step.Of(applied.Value, state, events) is { } step)
            {
                yield return step;
            }
        }
    }

    /// <summary>Applies all entries from here to the end, and compares the state with each digest that the cluster has recorded.</summary>
    /// <returns>The entry of the last digest. Nothing has checked the later ones.</returns>
    /// <exception cref="ReplayFailedException">
    /// A digest differs, and <see cref="ReplayFailedException.Index"/> is the first such; or there is no digest to compare.
    /// </exception>
    public LogIndex Verify()
    {
        var first = Index;
        _cursor.ApplyUpTo(_cursor.Past.Log.Last);
        return _cursor.State.Verified > first ? _cursor.State.Verified : throw new ReplayFailedException(
            $"Nothing was verified: {_cursor.Past.Path} has no digest after entry {first}. It needs an archive. While commands arrive, a"
            + " leader records a digest about every 30 seconds, and when it stops.",
            first);
    }

    /// <summary>Runs a query on the state, and returns its typed result.</summary>
    /// <inheritdoc cref="Query{T}(object)" />
    public T Query<T>(IReturns<T> query) => Query<T>((object)query);

    /// <summary>Runs a query on the state, and returns a copy of its result, as a client gets it.</summary>
    /// <exception cref="SerializationException">It is not a query of this state machine, or its result is not of this type.</exception>
    /// <exception cref="InvalidOperationException">The query would have to wait.</exception>
    public T Query<T>(object query)
    {
        ArgumentNullException.ThrowIfNull(query);
        var state = _cursor.State;
        var decoded = state.StateMachines.Decode(_codec.Encode(query), isCommand: false);
        var result = state.User.Query(decoded);
        if (result is BlockingQuery waiting)
        {
            result = waiting.End() ?? throw new InvalidOperationException("The query waits for a later command, which a replay cannot do.");
        }

        return _codec.ResultOf<T>(PayloadOf(state.User.AnswerOf(state.Index, decoded, result)), query);
    }

    /// <summary>Enumerates all rows of a table, in the order of their keys. Do not move the replay meanwhile.</summary>
    /// <param name="table">The state machine's declaration, or one with the same name and types.</param>
    /// <exception cref="ArgumentException">It has no rows, and the state machine declares only tables with other names.</exception>
    /// <exception cref="SerializationException">A row does not match the table's types.</exception>
    public IEnumerable<KeyValuePair<TKey, TValue>> Rows<TKey, TValue>(Table<TKey, TValue> table)
        where TKey : notnull
        where TValue : notnull
    {
        ArgumentNullException.ThrowIfNull(table);
        var state = _cursor.State;
        return RowsAt(state, state.Index, table);
    }

    /// <summary>Releases the state, and deletes the temporary files.</summary>
    public async ValueTask DisposeAsync()
    {
        _cursor.Dispose();
        _work.Refresh();
        if (_work.Exists)
        {
            _work.Delete(recursive: true);
        }

        if (_ownSystem is not null)
        {
            await _ownSystem.DisposeAsync().ConfigureAwait(false);
        }
    }

    private IEnumerable<KeyValuePair<TKey, TValue>> RowsAt<TKey, TValue>(ReplayedState state, LogIndex index, Table<TKey, TValue> table)
        where TKey : notnull
        where TValue : notnull
    {
        using var rows = state.User.ReadAll(table).GetEnumerator();
        while (_cursor.State == state && state.Index == index)
        {
            if (!rows.MoveNext())
            {
                yield break;
            }

            yield return rows.Current;
        }

        throw new InvalidOperationException("The replay has moved while its rows were being enumerated.");
    }

    private static Payload? PayloadOf(Answer answer) =>
        answer is NoResultAnswer none
            ? throw new SerializationException($"The result is unavailable: {none.Why}")
            : ((ResultAnswer)answer).Result;

    private static IStateMachine NewInstanceFrom(Func<IStateMachine> stateMachine)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        var first = stateMachine();
        return ReferenceEquals(first, stateMachine())
            ? throw new ArgumentException("A replay can go back, so it needs a new state machine from each call.", nameof(stateMachine))
            : first;
    }

    private static async Task<RecordedPast> FindAsync(Func<Task<RecordedPast>> find)
    {
        try
        {
            return await find().ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is InvalidDataException or IOException or UnauthorizedAccessException or RaftJournalException)
        {
            throw new ReplayFailedException(FailureText.MessageOf(cause), LogIndex.Zero, cause);
        }
    }
}
