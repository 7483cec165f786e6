using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Sessions;
using AkkaRaft.Core.Snapshots;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Server.Snapshots;
using AkkaRaft.Storage;

namespace AkkaRaft.Server.StateMachine;

/// <summary>Reads a snapshot into a new state machine, off the actor's thread.</summary>
internal sealed class SnapshotRestorer(RaftSettings settings, StateMachineFactory stateMachines)
{
    private readonly StopSignal _stopped = new();

    public Task<StateRestored> RestoreAsync(SnapshotMetadata snapshot)
    {
        CrashPoint.Reached(CrashPoint.BeforeRestore);
        return InBackground(() => Restore(snapshot));
    }

    public async Task<StateRestored> DownloadAsync(ActorSystem system, ServerId id, string member)
    {
        var ofCluster = RaftClientSettings.From(system.Settings.Config) with { ClusterId = settings.ClusterId };
        using var client = RaftClient.Create(system, ofCluster, [member]);
        client.Token = stateMachines.MemberTokens.Of(id);
        var path = Path.Combine(settings.SnapshotDirectory, "reinstall.part");
        using var file = PrivateFiles.Open(path, FileMode.Create, FileShare.None, FileOptions.DeleteOnClose);
        await client.BackupAsync(new StoppableStream(file, _stopped), member).ConfigureAwait(false);
        file.Position = 0;
        return await InBackground(() => Read(file)).ConfigureAwait(false);
    }

    public void Stop() => _stopped.Stop();

    private Task<StateRestored> InBackground(Func<StateRestored> read) =>
        Task.Factory.StartNew(read, CancellationToken.None, TaskCreationOptions.LongRunning, settings.Background);

    private StateRestored Restore(SnapshotMetadata snapshot)
    {
        if (snapshot.LastIncludedIndex == LogIndex.Zero)
        {
            var header = new SnapshotHeader(settings.ClusterId, LogIndex.Zero, Term.Zero, snapshot.Configuration);
            return new StateRestored(header, stateMachines.Create(), new SessionTable<Answer>().Capture());
        }

        var path = Path.Combine(settings.SnapshotDirectory, SnapshotFolder.NameOf(snapshot));
        try
        {
            using var file = SnapshotFolder.OpenToRead(path);
            return Read(file);
        }
        catch (Exception cause) when (cause is not RulesUnsupportedException)
        {
            throw new InvalidDataException($"The snapshot {path} cannot be restored: {FailureText.MessageOf(cause)}", cause);
        }
    }

    private StateRestored Read(Stream file)
    {
        using var stoppable = new StoppableStream(file, _stopped);
        var reader = new SnapshotFileReader(stoppable);
        stateMachines.RequireRules(reader.Header.RulesVersion);
        var machine = stateMachines.Create() as ISnapshotStateMachine
            ?? throw new NotSupportedException("the state machine does not support snapshots");
        reader.Restore(machine);
        return new StateRestored(reader.Header, machine, reader.Sessions);
    }
}

internal sealed record StateRestored(SnapshotHeader Header, IStateMachine Machine, SessionsCapture<Answer> Sessions);
