using System.Data.Common;
using Akka.Configuration;
using Akka.Persistence.Sql;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Journal.Files;
using AkkaRaft.Messages;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Storage;
using AkkaRaft.Storage;

namespace AkkaRaft.Node.Inspection;

/// <summary>The result of replaying a journal through its plugin, up to the first fault.</summary>
internal sealed class JournalInspection(DirectoryIdentity identity)
{
    // Disable the JSON serializer, so that a record written by another program cannot load arbitrary types.
    private static readonly Config Defaults = ConfigurationFactory
        .ParseString("""akka.actor.serializers.json = "AkkaRaft.Wire.RefusedJsonSerializer, AkkaRaft" """)
        .WithFallback(Raft.DefaultConfig).WithFallback(RaftLogJournal.DefaultConfig)
        .WithFallback(RaftJournal.SqlDefaults).WithFallback(SqlPersistence.DefaultConfiguration);

    private long _trimmedUpTo;

    public object? Facts { get; private init; }

    public JournalOwner? Owner { get; private set; }

    public PersistentState State { get; } = new();

    public long Records { get; private set; }

    public long LastRecord { get; private set; }

    public long FirstRecord => Records == 0 ? 0 : LastRecord - Records + 1;

    public List<string> Faults { get; } = [];

    public ClusterConfiguration? Configuration =>
        State.Entries.Select(entry => entry.Payload).OfType<ConfigurationChange>().LastOrDefault()?.Configuration
        ?? State.Snapshot?.Configuration ?? State.Bootstrap;

    public static async Task<JournalInspection> OfAsync(string location, DirectoryIdentity identity, bool isInUse = false)
    {
        DirectoryInfo? temporary = null;
        try
        {
            temporary = Directory.CreateTempSubdirectory("akkaraft-inspect-");
            var copyFolder = LogFolder.Of(temporary.FullName, identity.Server);
            PrivateFiles.CreateDirectory(copyFolder);
            var source = JournalSource.Open(location, identity.Server, copyFolder, isInUse);
            var inspection = new JournalInspection(identity) { Facts = source.Facts };
            inspection.Faults.AddRange(source.Faults.Select(fault => $"{source.Name}: {fault}"));
            if (await inspection.ReplayAsync(source) is { } fault)
            {
                inspection.Faults.Add(fault.Replace(copyFolder, source.Folder, StringComparison.Ordinal));
            }

            return inspection;
        }
        catch (Exception failure) when (failure is DbException or IOException or UnauthorizedAccessException)
        {
            // Keep a connection string out of the message, because it may contain a password.
            var name = Path.Exists(location) ? location : "in the database";
            throw new NodeException($"The journal {name} cannot be opened: {failure.Message}", ExitCodes.Failure, failure);
        }
        finally
        {
            temporary?.Delete(recursive: true);
        }
    }

    /// <summary>Returns the fault that ended the replay, or null.</summary>
    private async Task<string?> ReplayAsync(JournalSource source)
    {
        // Turn off Akka's replay filter: on a failure, it would discard the readable records in its buffer.
        var plugin = ConfigurationFactory.ParseString(
            $"akka-raft.journal-plugin-id = {source.Plugin}, {source.Plugin}.replay-filter.mode = off");
        await using var journal = new OfflineJournal(plugin.WithFallback(source.Settings).WithFallback(Defaults), identity.Server);
        try
        {
            var written = await journal.ReplayAsync(Replay);
            Require(written == LastRecord, $"records {LastRecord + 1} to {written} are missing");
            Require(Owner is not null, $"it has no owner record for '{identity.Server}'");
            Require(FirstRecord - 1 <= _trimmedUpTo, $"records {_trimmedUpTo + 1} to {FirstRecord - 1} are missing, but were not trimmed");
            State.Complete();
            return null;
        }
        catch (RaftJournalException failure) when (source.Facts is null && Records == 0)
        {
            // Nothing was read from the database server, so report a connection problem rather than damage.
            throw new NodeException($"The journal's database cannot be read: {failure.Message}.", ExitCodes.Failure, failure);
        }
        catch (Exception fault) when (fault is RaftJournalException or DataDamagedException or InvariantViolationException)
        {
            var place = fault is RaftJournalException && Records > 0 ? $", record {LastRecord + 1}" : "";
            return $"{source.Name}{place}: {fault.Message}";
        }
    }

    private void Replay(long number, object record)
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

    private static void Require(bool condition, string fault)
    {
        if (!condition)
        {
            throw new DataDamagedException(fault);
        }
    }
}
