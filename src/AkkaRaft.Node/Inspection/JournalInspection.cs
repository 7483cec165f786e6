using System.Data.Common;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Journal;

namespace AkkaRaft.Node.Inspection;

internal sealed class JournalInspection
{
    private readonly List<string> _faults = [];
    private readonly DirectoryIdentity _identity;
    private readonly string _name;
    private long _trimmedUpTo;
    private long _lastDeleted;

    private JournalInspection(IJournalSource journal, DirectoryIdentity identity)
    {
        _identity = identity;
        _name = journal.Name;
        Facts = journal.Facts();
    }

    public JournalFacts? Facts { get; }

    public JournalOwner? Owner { get; private set; }

    /// <summary>The result of replaying the records up to the first fault.</summary>
    public PersistentState State { get; } = new();

    public long FirstRecord { get; private set; }

    public long LastRecord { get; private set; }

    public long Records { get; private set; }

    public IReadOnlyList<string> Faults => _faults;

    public static JournalInspection Of(IJournalSource journal, DirectoryIdentity identity)
    {
        var inspection = new JournalInspection(journal, identity);
        inspection.Read(journal);
        return inspection;
    }

    private void Read(IJournalSource journal)
    {
        _faults.AddRange(journal.FaultsOfFile().Select(fault => $"{_name}: {fault}"));
        var isReadable = true;
        try
        {
            foreach (var row in journal.Rows(_identity.Server))
            {
                isReadable &= InspectRow(row, isReadable);
            }

            if (isReadable)
            {
                CheckEnds();
            }

            CheckTail(journal);
        }
        catch (Exception fault) when (fault is DbException or IOException or UnauthorizedAccessException or DataDamagedException)
        {
            _faults.Add($"{_name} after record {LastRecord}: {fault.Message}");
        }
    }

    private bool InspectRow(JournalRow row, bool isReplayed)
    {
        if (row.IsDeleted)
        {
            _lastDeleted = Math.Max(_lastDeleted, row.SequenceNr);
            return true;
        }

        if (row.Fault is { } fault)
        {
            LastRecord += row.SequenceNr == LastRecord + 1 ? 1 : 0;
            _faults.Add($"{_name}, record {row.SequenceNr}: {fault}");
            return false;
        }

        var expected = LastRecord + 1;
        FirstRecord = Records == 0 ? row.SequenceNr : FirstRecord;
        (Records, LastRecord) = (Records + 1, row.SequenceNr);
        if (row.SequenceNr != expected && Records > 1)
        {
            _faults.Add(row.SequenceNr > expected
                ? $"{_name}: records {expected} to {row.SequenceNr - 1} are missing"
                : $"{_name}: record {row.SequenceNr} appears where record {expected} is expected");
            return false;
        }

        return row.Content is JournalOwner owner ? TakeOwner(owner, row.SequenceNr) : !isReplayed || TryReplay(row);
    }

    private bool TakeOwner(JournalOwner owner, long sequenceNr)
    {
        Owner = owner;
        _trimmedUpTo = Math.Max(_trimmedUpTo, owner.TrimmedUpTo);
        if (owner.ClusterId != _identity.Cluster || owner.ServerId.Value != _identity.Server)
        {
            _faults.Add($"{_name}, record {sequenceNr}: it belongs to the server '{owner.ServerId}' of the cluster '{owner.ClusterId}'");
            return false;
        }

        if (owner.TrimmedUpTo >= sequenceNr)
        {
            _faults.Add($"{_name}, record {sequenceNr}: it says that the journal was trimmed up to {owner.TrimmedUpTo}");
            return false;
        }

        return true;
    }

    private bool TryReplay(JournalRow row)
    {
        try
        {
            State.Replay((RaftEvent)row.Content!);
            return true;
        }
        catch (Exception fault)
        {
            // A damaged record can cause any exception.
            _faults.Add($"{_name}, record {row.SequenceNr}: {fault.Message}");
            return false;
        }
    }

    private void CheckEnds()
    {
        if (Owner is null)
        {
            _faults.Add($"{_name} has no owner record for '{_identity.Server}'");
        }
        else if (FirstRecord - 1 > _trimmedUpTo)
        {
            _faults.Add($"{_name} begins with record {FirstRecord} but was trimmed up to {_trimmedUpTo} only: records are missing");
        }

        try
        {
            State.Complete();
        }
        catch (InvariantViolationException fault)
        {
            _faults.Add($"{_name}: {fault.Message}");
        }
    }

    private void CheckTail(IJournalSource journal)
    {
        if (_lastDeleted > _trimmedUpTo)
        {
            _faults.Add($"{_name}: record {_lastDeleted} is marked as deleted, but the journal was trimmed up to {_trimmedUpTo} only");
        }

        if (journal.FaultOfTail(_identity.Server) is { } fault)
        {
            _faults.Add($"{_name}: {fault}");
        }
    }
}
