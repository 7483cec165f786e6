using Google.Protobuf;

namespace AkkaRaft.Wire;

internal static class StatusSchema
{
    public static IMessage Write(GetStatus getStatus)
    {
        var result = new Proto.GetStatus
        {
            Id = getStatus.Id,
            WithDigest = getStatus.WithDigest,
            Unheard = getStatus.IsUnheard,
            WantedSnapshot = getStatus.WantedSnapshot.Value,
        };
        result.FormWithout.Add(getStatus.FormWithout.Select(member => member.Value));
        return result;
    }

    public static GetStatus Read(Proto.GetStatus getStatus) => new(getStatus.Id, getStatus.WithDigest)
    {
        IsUnheard = getStatus.Unheard, WantedSnapshot = Checked.Index(getStatus.WantedSnapshot),
        FormWithout = [.. getStatus.FormWithout.Select(member => new ServerId(member))],
    };

    public static IMessage Write(StatusAnswer answer)
    {
        var status = answer.Status;
        var result = new Proto.StatusAnswer
        {
            Id = answer.Id,
            ClusterId = status.ClusterId,
            Server = status.Server.Value,
            Role = (int)status.Role,
            Term = status.Term.Value,
            LastLogIndex = status.LastLogIndex.Value,
            CommitIndex = status.CommitIndex.Value,
            LastApplied = status.LastApplied.Value,
            PendingWrites = status.PendingWrites,
            DroppedMessages = status.DroppedMessages,
            DigestIndex = status.DigestIndex.Value,
            LastIncludedIndex = status.LastIncludedIndex.Value,
            SnapshotWork = status.SnapshotWork,
            LongestLeaderContactGap = status.LongestLeaderContactGap.Ticks,
            UnappliedEntries = status.UnappliedEntries,
            UnappliedBytes = status.UnappliedBytes,
            Membership = (int)status.Membership,
            IsChangingMembers = status.IsChangingMembers,
            SnapshotIndex = status.SnapshotIndex.Value,
            SnapshotSizeBytes = status.SnapshotSizeBytes,
            IsDiskFull = status.IsDiskFull,
            History = status.History,
            TakesSnapshots = status.TakesSnapshots,
            IsSnapshotUnreadable = status.IsSnapshotUnreadable,
        };
        Set(status.Leader?.Value, value => result.Leader = value);
        Set(status.Digest, value => result.Digest = value);
        Set(status.LastFailure, value => result.LastFailure = value);
        Set(status.FreeDiskBytes, value => result.FreeDiskBytes = value!.Value);
        Set(status.SnapshotWrittenBytes, value => result.SnapshotWrittenBytes = value!.Value);
        Set(status.Down, value => result.Down = value);
        Set(answer.Refusal, value => result.Refusal = value);
        (result.Rules, result.LatestRules) = (status.Rules, status.LatestRules);
        result.Divergence = status.Divergence is { } divergence ? Write(divergence) : null;
        result.StateMachineFailure = status.StateMachineFailure is { } failed ? Write(failed) : null;
        result.Formation = status.Formation is { } formation ? Write(formation) : null;
        result.MembersWithoutData.Add(status.MembersWithoutData.Select(member => member.Value));
        result.OtherHistories.Add(status.OtherHistories.Select(Write));
        result.Members.Add(status.Members.Select(member => new Proto.Member { Id = member.Id.Value, Address = member.Address }));
        result.UnresponsiveMembers.Add(status.UnresponsiveMembers.Select(member => member.Value));
        result.LostMembers.Add(status.LostMembers.Select(member => member.Value));
        result.Learners.Add(status.Learners.Select(member => member.Value));
        result.Progress.Add(status.Progress.Select(Write));
        return result;
    }

    public static StatusAnswer Read(Proto.StatusAnswer answer) => new(answer.Id, new RaftStatus
    {
        ClusterId = answer.ClusterId,
        Server = new ServerId(answer.Server),
        Role = (RaftRole)answer.Role,
        Term = new Term(answer.Term),
        LastLogIndex = new LogIndex(answer.LastLogIndex),
        CommitIndex = new LogIndex(answer.CommitIndex),
        LastApplied = new LogIndex(answer.LastApplied),
        Leader = answer.HasLeader ? new ServerId(answer.Leader) : null,
        Members = [.. answer.Members.Select(member => new RaftMember(new ServerId(member.Id), member.Address))],
        UnresponsiveMembers = [.. answer.UnresponsiveMembers.Select(member => new ServerId(member))],
        LostMembers = [.. answer.LostMembers.Select(member => new ServerId(member))],
        PendingWrites = answer.PendingWrites,
        DroppedMessages = answer.DroppedMessages,
        Digest = answer.HasDigest ? answer.Digest : null,
        DigestIndex = new LogIndex(answer.DigestIndex),
        LastIncludedIndex = new LogIndex(answer.LastIncludedIndex),
        SnapshotWork = answer.SnapshotWork,
        LongestLeaderContactGap = TimeSpan.FromTicks(answer.LongestLeaderContactGap),
        UnappliedEntries = answer.UnappliedEntries,
        UnappliedBytes = answer.UnappliedBytes,
        LastFailure = answer.HasLastFailure ? answer.LastFailure : null,
        Down = answer.HasDown ? answer.Down : null,
        Learners = [.. answer.Learners.Select(member => new ServerId(member))],
        Membership = (MembershipStatus)answer.Membership,
        Formation = answer.Formation is { } formation ? Read(formation) : null,
        MembersWithoutData = [.. answer.MembersWithoutData.Select(member => new ServerId(member))],
        OtherHistories = [.. answer.OtherHistories.Select(Read)],
        IsChangingMembers = answer.IsChangingMembers,
        SnapshotIndex = new LogIndex(answer.SnapshotIndex),
        SnapshotSizeBytes = Checked.Number(answer.SnapshotSizeBytes),
        SnapshotWrittenBytes = answer.HasSnapshotWrittenBytes ? answer.SnapshotWrittenBytes : null,
        StateMachineFailure = answer.StateMachineFailure is { } failed ? Read(failed) : null,
        Divergence = answer.Divergence is { } divergence ? Read(divergence) : null,
        Rules = Math.Max(1, answer.Rules),
        LatestRules = Math.Max(1, answer.LatestRules),
        IsDiskFull = answer.IsDiskFull,
        FreeDiskBytes = answer.HasFreeDiskBytes ? answer.FreeDiskBytes : null,
        History = Checked.Number(answer.History),
        TakesSnapshots = answer.TakesSnapshots,
        IsSnapshotUnreadable = answer.IsSnapshotUnreadable,
        Progress = [.. answer.Progress.Select(Read)],
    })
    {
        Refusal = answer.HasRefusal ? answer.Refusal : null,
    };

    private static Proto.StateDivergence Write(StateDivergence divergence) => new()
    {
        LastEqual = divergence.LastEqual.Value,
        FirstDifferent = divergence.FirstDifferent.Value,
        Servers = { divergence.Servers.Select(server => server.Value) },
        Majority = { divergence.Majority.Select(server => server.Value) },
    };

    private static StateDivergence Read(Proto.StateDivergence divergence) => new(
        Checked.Index(divergence.LastEqual),
        Checked.Index(divergence.FirstDifferent),
        [.. divergence.Servers.Select(server => new ServerId(server))],
        [.. divergence.Majority.Select(server => new ServerId(server))]);

    private static Proto.StateMachineFailure Write(StateMachineFailure failure)
    {
        var result = new Proto.StateMachineFailure { Index = failure.Index.Value, Error = failure.Error, Members = failure.Members };
        result.Servers.Add(failure.Servers.Select(server => server.Value));
        return result;
    }

    private static StateMachineFailure Read(Proto.StateMachineFailure failure) => new(
        Checked.Index(failure.Index), failure.Error, [.. failure.Servers.Select(server => new ServerId(server))], failure.Members);

    private static Proto.Formation Write(FormationStatus formation)
    {
        var result = new Proto.Formation();
        result.Unresponsive.Add(formation.Unresponsive.Select(member => member.Value));
        result.Disagreeing.Add(formation.Disagreeing.Select(member => member.Value));
        result.Restored.Add(formation.Restored.Select(member => member.Value));
        result.Found.Add(formation.Found.Select(Write));
        return result;
    }

    private static FormationStatus Read(Proto.Formation formation) => new(
        [.. formation.Unresponsive.Select(member => new ServerId(member))],
        [.. formation.Disagreeing.Select(member => new ServerId(member))],
        [.. formation.Restored.Select(member => new ServerId(member))],
        [.. formation.Found.Select(Read)]);

    private static Proto.HistoryFound Write(HistoryFound found) => new()
    {
        Member = found.Member.Value, History = found.History, Configuration = CommonSchema.Write(found.Configuration),
    };

    private static HistoryFound Read(Proto.HistoryFound found) => new(
        new ServerId(found.Member), Checked.Number(found.History), CommonSchema.Read(Checked.Present(found.Configuration)));

    private static Proto.MemberProgress Write(RaftMemberProgress progress) => new()
    {
        Id = progress.Id.Value,
        MatchIndex = progress.MatchIndex.Value,
        InstallingIndex = progress.InstallingIndex.Value,
        InstalledBytes = progress.InstalledBytes,
        SnapshotBytes = progress.SnapshotBytes,
    };

    private static RaftMemberProgress Read(Proto.MemberProgress progress) =>
        new(new ServerId(progress.Id), new LogIndex(progress.MatchIndex))
        {
            InstallingIndex = new LogIndex(progress.InstallingIndex),
            InstalledBytes = progress.InstalledBytes,
            SnapshotBytes = progress.SnapshotBytes,
        };

    /// <summary>Protobuf's optional fields do not accept null.</summary>
    private static void Set<T>(T? value, Action<T> set)
    {
        if (value is not null)
        {
            set(value);
        }
    }
}
