namespace AkkaRaft.Peers;

/// <summary>Measures the longest gap between the leader's messages, which shows how close a follower came to an election.</summary>
internal sealed class LeaderContact
{
    private (ServerId Leader, Term Term)? _heard;
    private TimeSpan _lastContactAt;

    public TimeSpan LongestGap { get; private set; }

    public void RecordContact(RaftMessage message, TimeSpan now)
    {
        if (message is not (AppendEntries or InstallSnapshot))
        {
            return;
        }

        if (_heard == (message.From, message.Term))
        {
            LongestGap = now - _lastContactAt > LongestGap ? now - _lastContactAt : LongestGap;
        }
        else
        {
            (_heard, LongestGap) = ((message.From, message.Term), TimeSpan.Zero);
        }

        _lastContactAt = now;
    }
}
