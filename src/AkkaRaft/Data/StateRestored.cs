using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;

namespace AkkaRaft.Data;

internal sealed record StateRestored(SnapshotHeader Header, IStateMachine Machine, SessionsCapture<Answer> Sessions);
