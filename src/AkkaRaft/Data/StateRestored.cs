using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using AkkaRaft.Tables;

namespace AkkaRaft.Data;

internal sealed record StateRestored(SnapshotHeader Header, IStateMachine Machine, SessionsCapture<Answer> Sessions, IRowStore Rows);
