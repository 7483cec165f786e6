using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.KeyValue;
using AkkaRaft.Sharding;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Network;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Churn;

/// <summary>Readers of a user's state machine, whose answers together are larger than the node's heap.</summary>
[Collection(nameof(MemoryTests))]
[Trait("Lane", "nightly-answers")]
public sealed class HostAnswerTests(ITestOutputHelper output)
{
    private const int Readers = 5_000;

    /// <summary>It fits into an event, and twice into Akka's default frame.</summary>
    private static readonly string Text = string.Concat(Enumerable.Range(10_000, 12_000));

    [Theory]
    [InlineData(Deployment.Host, false)]
    [InlineData(Deployment.HostWithTls, false)]
    [InlineData(Deployment.HostWithTls, true)]
    [InlineData(Deployment.Plain, false)]
    [InlineData(Deployment.Region, false)]
    public async Task All_subscribers_get_large_events_and_each_large_query_is_answered_or_rejected(Deployment kind, bool isForwarded)
    {
        using var authority = new TestAuthority("the CA");
        using var tls = new TestTls(authority).WithClientRole();
        await using var node = new LoneNode(kind, tls);
        await node.PassSystemAsync();
        using var forwarded = new ForwardedPort(node.Port);
        await using var host = await node.StartClientAsync(isForwarded ? forwarded.Port : null);
        var region = kind == Deployment.Region ? RaftRegion.Get(host.System) : null;
        var subscribers = Task.WhenAll(Enumerable.Range(0, Readers).Select(_ => CountEventsAsync()));

        await PostAsync();
        await PostAsync();
        Assert.All(await subscribers.WaitAsync(2 * Eventually.Timeout), count => Assert.Equal(2, count));
        var queries = Task.WhenAll(Enumerable.Range(0, Readers).Select(IsAnsweredAsync));
        await PostAsync();

        var answered = (await queries).Count(isAnswered => isAnswered);
        using var process = Process.GetProcessById(node.ProcessId);
        output.WriteLine($"{answered} of {Readers} were answered, and the node has used {process.PeakWorkingSet64 >> 20} MiB");
        Assert.NotEqual(0, answered);
        Assert.InRange(process.PeakWorkingSet64, 1, MemoryLimit.SmallContainer);
        await PostAsync();

        Task PostAsync() => region?.ProposeAsync(LoneNode.Entity, new Post(Text)) ?? host.Client.ProposeAsync(new Post(Text));

        async Task<int> CountEventsAsync()
        {
            var events = region?.SubscribeAsync<BulletinEvent>(LoneNode.Entity, after: 0)
                ?? host.Client.SubscribeAsync<BulletinEvent>(after: 0);
            return await events.Take(2).CountAsync(published => published.Event == new Posted(Text));
        }

        async Task<bool> IsAnsweredAsync(int number)
        {
            try
            {
                var answer = await (region?.QueryAsync(LoneNode.Entity, new Quote(number)) ?? host.Client.QueryAsync(new Quote(number)));
                Assert.Equal($"{Text}{number}{Text}", answer);
                return true;
            }
            catch (QueryFailedException failure) when (failure.Reason == RejectionReason.Overloaded)
            {
                return false;
            }
        }
    }
}
