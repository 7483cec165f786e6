using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Links;

/// <summary>One node's end of its link to another.</summary>
internal sealed class Link
{
    /// <summary>A single difference is normal during an election, because the two ends learn of it at different times.</summary>
    private const int DifferencesBeforeAsking = 2;

    private int _differences;
    private bool _owesClaims;
    private List<int> _missed = [];

    /// <summary>The last digest whose claims differed only in groups that do not run here. Asking again would not help.</summary>
    private ulong? _explained;

    /// <summary>What this node claims to the other.</summary>
    public ClaimSet Leads { get; } = new();

    /// <summary>The claims of the other node on which members here rely.</summary>
    public ClaimSet Follows { get; } = new();

    /// <summary>When the last heartbeat arrived; null once the other node counts as silent.</summary>
    public TimeSpan? HeardAt { get; private set; }

    public bool IsUp { get; private set; }

    /// <summary>Whether the other node is waiting for something, so that the next heartbeat should not wait for its time.</summary>
    public bool HasUpdates => _owesClaims || _missed.Count > 0;

    public LinkHeartbeat NextHeartbeat()
    {
        var heartbeat = new LinkHeartbeat(HearsReceiver: HeardAt is not null, Leads.Digest)
        {
            WantsClaims = _differences >= DifferencesBeforeAsking,
            Claims = _owesClaims ? [.. Leads.All] : null,
            Missed = _missed,
        };
        _owesClaims = false;
        _missed = [];
        return heartbeat;
    }

    /// <summary>Compares the other node's claims with what the members here rely on. <c>runs</c> says if a group has one here.</summary>
    public IReadOnlyList<GroupInput> OnHeartbeat(LinkHeartbeat heartbeat, TimeSpan now, Func<int, bool> runs)
    {
        HeardAt = now;
        IsUp = heartbeat.HearsReceiver;
        _owesClaims |= heartbeat.WantsClaims;
        var isExpected = !IsUp || heartbeat.Digest == Follows.Digest || heartbeat.Digest == _explained;
        _differences = isExpected || heartbeat.Claims is not null ? 0 : _differences + 1;
        List<GroupInput> inputs = [.. heartbeat.Missed.Select(group => new GroupInput(group, new LeaderMissed(now)))];
        if (heartbeat.Claims is { } claims)
        {
            var gone = Follows.All.Except(claims).ToList();
            inputs.AddRange(gone.Select(claim => new GroupInput(claim.Group, new LeaderGone(now, claim.Term))));
            _missed = [.. claims.Where(claim => !Follows.Contains(claim) && runs(claim.Group)).Select(claim => claim.Group)];
            _explained = gone.Count == 0 && _missed.Count == 0 ? heartbeat.Digest : null;
        }

        return inputs;
    }

    /// <summary>
    /// Forgets which difference between the claims was explained. Call this when a member here has started, stopped or changed its leader.
    /// </summary>
    public void CompareAgain() => _explained = null;

    /// <summary>Counts another message as a sign of life. Only a heartbeat brings the link up.</summary>
    public void OnTraffic(TimeSpan now) => HeardAt = IsUp ? now : HeardAt;

    public void Postpone(TimeSpan pause) => HeardAt += pause;

    public void Close()
    {
        HeardAt = null;
        IsUp = false;
        _differences = 0;
    }
}
