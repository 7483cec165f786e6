using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

public class RelayLinkTests
{
    private const int Bytes = RelayLink.MinWindowBytes;

    private readonly List<object> _sent = [];
    private readonly RelayLink _link;
    private long _probes;

    public RelayLinkTests() => _link = new RelayLink(TimeSpan.FromMilliseconds(150), (message, _) => _sent.Add(message), () => ++_probes);

    /// <summary>Regression: reads through followers saturated the members' narrow links, and caused elections.</summary>
    [Fact]
    public void A_burst_waits_in_order_for_the_window_and_the_excess_is_dropped()
    {
        Enumerable.Range(0, 1000).ToList().ForEach(number => _link.Add(number, Bytes, TimeSpan.Zero));
        Assert.Single(_sent);

        for (var answered = 1; answered <= _probes; answered++)
        {
            _link.OnProbeAnswered(answered, TimeSpan.Zero);
        }

        Assert.Equal(Enumerable.Range(0, 1 + (RelayLink.MaxWaitingBytes / Bytes)).Cast<object>(), _sent);
    }

    [Fact]
    public void A_lost_probe_is_repeated_and_messages_that_have_waited_too_long_are_dropped()
    {
        _link.Add("first", Bytes, TimeSpan.Zero);
        _link.Add("late", Bytes, TimeSpan.Zero);
        _link.Add("last", Bytes, TimeSpan.FromSeconds(6));
        Assert.Equal(2, _probes);

        _link.OnProbeAnswered(2, TimeSpan.FromSeconds(6));

        Assert.Equal(["first", "last"], _sent);
    }
}
