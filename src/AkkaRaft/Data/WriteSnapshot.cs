using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;

namespace AkkaRaft.Data;

/// <summary>Asks for a captured state to be written to a file. The receiver disposes of the capture.</summary>
internal sealed record WriteSnapshot(SnapshotHeader Header, SessionsCapture<Answer> Sessions, IStateCapture Capture);
