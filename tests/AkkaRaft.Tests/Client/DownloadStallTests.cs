using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Client;

/// <summary>One part of a backup has arrived, and the next one does not. The client's timeout is five seconds.</summary>
public sealed class DownloadStallTests : IServerView
{
    private const string Server = "akka://app/user/raft";

    private readonly PendingCalls _calls;
    private readonly Call _missing;
    private TimeSpan _now;

    public DownloadStallTests()
    {
        _calls = new PendingCalls(RaftClientSettings.From(Raft.DefaultConfig), this, () => _now);
        var first = new ResultAnswer(RequestPart().Id, new LogIndex(1), Result: null);
        _missing = RequestPart();
        _calls.OnAnswer(new Answers(new ServerId("a"), Term.Zero, [first]), first, _now);
    }

    KnownLeader IServerView.Leader { get; } = new(new HistoryChoice(timeout: TimeSpan.Zero));

    string? IServerView.WhyNobody => null;

    bool IServerView.AreAllForeign => false;

    [Fact]
    public void A_download_gives_TCP_time_to_recover_from_packet_loss() => Assert.Equal(20, SecondsUntilFailure());

    [Fact]
    public void A_download_whose_connection_has_ended_gets_only_its_timeout()
    {
        _calls.Abandon(_ => true);
        Send(_missing);

        Assert.Equal(5, SecondsUntilFailure());
    }

    void IServerView.OnFailure(Answers answers, FailureAnswer answer)
    {
    }

    RequestDiagnostics IServerView.Diagnostics(TimeSpan askedAt, TimeSpan now) => new(null, Term.Zero, null, [], now - askedAt);

    private Call RequestPart()
    {
        var read = new Command(RaftMessageSerializer.Id, RaftMessageSerializer.ReadBackupManifest, new byte[1]);
        var part = new Call(new QueryRequest(read, Consistency.Local), Server);
        _calls.Add(part);
        Send(part);
        return part;
    }

    private void Send(Call part)
    {
        _calls.SendWaiting(each => each == part);
        _calls.BeginAttempt(part, _now, Server);
    }

    private double SecondsUntilFailure()
    {
        while (!_missing.IsDone && _now < TimeSpan.FromMinutes(1))
        {
            _now += TimeSpan.FromSeconds(1);
            _calls.Expire(_now);
        }

        Assert.IsType<QueryFailedException>(_missing.Task.Exception?.InnerException);
        return _now.TotalSeconds;
    }
}
