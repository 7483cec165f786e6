using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>What a node logs while others come and go.</summary>
[Trait("Lane", "nightly-commands")]
public sealed class NodeLogTests
{
    /// <summary>How long the member stays dead after it is reported. Attempts to reconnect must not be logged.</summary>
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task A_members_death_and_its_return_each_log_one_line_and_a_clients_exit_logs_none()
    {
        var log = new ConcurrentQueue<(string Node, string Line)>();
        await using var cluster = TestCluster.Start(new TestClusterOptions { Output = (node, line) => log.Enqueue((node, line)) });
        await cluster.SetAsync("before", "the kill");
        var leader = await ClusterChecks.LeaderAsync(cluster);
        var dead = (leader + 1) % 3;
        var name = cluster.Nodes[dead].Name;

        // A first start warns only of the pauses that a busy machine causes.
        Assert.DoesNotContain(log, line => Regex.IsMatch(line.Line, @"^\[(WARNING|ERROR)\](?!.*(heartbeats late|has not responded))"));
        log.Clear();
        await cluster.KillAsync(dead);
        for (var i = 0; i < 3; i++)
        {
            await CommandLineRun.SetAsync([$"key {i}", "value", "--contact", ContactPoint.ShortName(cluster.Nodes[leader].Contact), "--timeout", "60"]);
        }

        await LineAsync($"{name} has not responded for ");
        await Task.Delay(Outage);
        var warnings = log.Where(line => line.Line.StartsWith("[WARNING]", StringComparison.Ordinal) || line.Line.StartsWith("[ERROR]", StringComparison.Ordinal));

        // Late heartbeats depend on the machine's load.
        var lines = warnings.Select(line => line.Line).Where(line => !line.Contains("heartbeats late", StringComparison.Ordinal)).ToList();
        Assert.True(lines.Count == 1, string.Join('\n', lines));
        Assert.Contains($"{name} has not responded for ", lines[0]);

        cluster.StartNode(dead);
        await LineAsync($"{name} is responding again");

        Task LineAsync(string words) => Eventually.IsTrueAsync(
            $"the line '{words}'", () => Task.FromResult(log.Any(line => line.Node != name && line.Line.Contains(words, StringComparison.Ordinal))));
    }

    [Fact]
    public async Task An_unauthenticated_caller_that_keeps_connecting_costs_ten_lines_for_each_kind_of_mistake()
    {
        var log = new ConcurrentQueue<string>();
        await using var cluster = TestCluster.Start(new TestClusterOptions { Nodes = 1, Output = (_, line) => log.Enqueue(line) });
        await cluster.SetAsync("before", "the anonymous caller");
        byte[][] mistakes = [[.. "GET / HTTP/1.1\r\n\r\n"u8], [4, 0, 0, 0, .. "oops"u8]];

        foreach (var bytes in mistakes.SelectMany(mistake => Enumerable.Repeat(mistake, 30)))
        {
            using var anonymous = new TcpClient("127.0.0.1", new Uri(cluster.Contacts[0]).Port);
            await anonymous.GetStream().WriteAsync(bytes);
            await anonymous.GetStream().CopyToAsync(Stream.Null).WaitAsync(Eventually.Timeout);
        }

        await cluster.StopAsync(0);
        Assert.Equal(10, log.Count(line => line.Contains("sent a frame of")));
        Assert.Equal(10, log.Count(line => line.Contains("] Error while decoding")));
    }
}
