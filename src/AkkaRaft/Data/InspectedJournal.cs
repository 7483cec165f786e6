using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Journal;
using AkkaRaft.Messages;

namespace AkkaRaft.Data;

/// <summary>The result of replaying a journal through its plugin, up to the first error.</summary>
internal sealed class InspectedJournal(DirectoryIdentity identity)
{
    private long _trimmedUpTo;

    public object? Facts { get; private set; }

    public JournalOwner? Owner { get; private set; }

    public PersistentState State { get; } = new();

    /// <summary>The entries up to the last snapshot, or null. Unlike <see cref="State"/>, they can begin before the oldest one.</summary>
    public StoredEntries? EntriesInSnapshot { get; private set; }

    public long Records { get; private set; }

    public long LastRecord { get; private set; }

    public long FirstRecord => Records == 0 ? 0 : LastRecord - Records + 1;

    public List<string> Errors { get; } = [];

    /// <summary>Whether the only error is a record that this program cannot decode, although it found no damage.</summary>
    public bool IsOnlyUnreadable { get; private set; }

    public ClusterConfiguration? Configuration => State.Configuration;

    /// <exception cref="RaftJournalException">The files cannot be opened.</exception>
    public static Task<InspectedJournal> OfFilesAsync(IJournalFiles files, DirectoryIdentity identity, bool isInUse) =>
        JournalReading.ReadAsync(files, identity.Server, isInUse, source => OfAsync(source, identity));

    /// <exception cref="RaftJournalException">The files are missing or cannot be opened, or the database cannot be read.</exception>
    public static Task<InspectedJournal> OfAsync(RaftJournal journal, DirectoryIdentity identity, bool isInUse) =>
        JournalReading.ReadAsync(journal, identity.Server, isInUse, source => OfAsync(source, identity));

    /// <summary>Replays the records of one server. A region's journal has those of many.</summary>
    public static async Task<InspectedJournal> OfStreamAsync(
        ActorSystem system, JournalCopy source, string persistenceId, DirectoryIdentity identity)
    {
        var inspection = new InspectedJournal(identity);
        var journal = new JournalAccess(system, persistenceId, source.Plugin);
        if (await inspection.ReplayAsync(journal, source).ConfigureAwait(false) is { } error)
        {
            inspection.Errors.Add(source.WithOriginalPaths(error));
        }

        return inspection;
    }

    /// <summary>Replays the journal of a single server.</summary>
    public static async Task<InspectedJournal> OfAsync(JournalCopy source, DirectoryIdentity identity)
    {
        var offline = OfflineJournal.ToInspect(source, Config.Empty);
        await using var closing = offline.ConfigureAwait(false);
        var inspection = await OfStreamAsync(offline.System, source, identity.Server, identity).ConfigureAwait(false);
        inspection.Facts = source.Facts;
        inspection.Errors.InsertRange(0, source.NamedErrors);
        return inspection;
    }

    /// <summary>Whether an exception reports damage. A journal plugin may wrap the exception of the serializer.</summary>
    public static bool IsDamage(Exception? error) =>
        error is DataDamagedException || (error is not null && IsDamage(error.InnerException));

    /// <exception cref="DataDamagedException">The record cannot follow the previous ones.</exception>
    public void Replay(long number, object record)
    {
        Require(Records == 0 || number == LastRecord + 1, $"this record is missing; the next record is {number}");
        if (record is JournalOwner owner)
        {
            Require(
                owner.ClusterId == identity.Cluster && owner.ServerId.Value == identity.Server,
                $"it belongs to the server '{owner.ServerId}' of the cluster '{owner.ClusterId}'");
            Require(owner.TrimmedUpTo < number, $"it says that the journal was trimmed up to {owner.TrimmedUpTo}");
            Owner = owner;
            _trimmedUpTo = Math.Max(_trimmedUpTo, owner.TrimmedUpTo);
        }
        else
        {
            State.Replay(record as RaftEvent ?? throw new DataDamagedException("it was not written by AkkaRaft"));
        }

        Records++;
        LastRecord = number;
    }

    /// <summary>Ends the replay. <c>written</c> is the highest number that was ever written.</summary>
    /// <exception cref="DataDamagedException">Records are missing.</exception>
    public void Complete(long written)
    {
        Require(written == LastRecord, $"records {LastRecord + 1} to {written} are missing");
        Require(Owner is not null, $"it has no owner record for '{identity.Server}'");
        Require(FirstRecord - 1 <= _trimmedUpTo, $"records {_trimmedUpTo + 1} to {FirstRecord - 1} are missing, but were not trimmed");
        EntriesInSnapshot = State.EntriesInSnapshot();
        State.Complete();
    }

    /// <summary>Replays the journal. Returns the error that ended the replay, or null.</summary>
    private async Task<string?> ReplayAsync(JournalAccess journal, JournalCopy source)
    {
        await using var closing = journal.ConfigureAwait(false);
        try
        {
            Complete(await journal.ReplayAsync(Replay).ConfigureAwait(false));
            return null;
        }
        catch (RaftJournalException failure) when (source.Facts is null && Records == 0)
        {
            // Nothing was read from the database server, so report a connection problem rather than damage.
            throw new RaftJournalException($"The journal's database cannot be read: {failure.Message}.", failure);
        }
        catch (Exception error) when (error is RaftJournalException or DataDamagedException or InvariantViolationException)
        {
            IsOnlyUnreadable = source.Errors.Count == 0 && error.InnerException is SerializationException && !IsDamage(error);
            var place = error is RaftJournalException && Records > 0 ? $", record {LastRecord + 1}" : "";
            return $"{source.Name}{place}: {error.Message}";
        }
    }

    private static void Require(bool condition, string error)
    {
        if (!condition)
        {
            throw new DataDamagedException(error);
        }
    }
}
