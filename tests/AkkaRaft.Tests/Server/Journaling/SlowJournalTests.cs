using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Applying;

namespace AkkaRaft.Tests.Server.Journaling;

/// <summary>Slow journals together with changes of the leader. The servers are healthy, and so are the TestKit's invariants.</summary>
public sealed class SlowJournalTests()
    : RaftTestKit(stateMachine: () => new Ledger(), config: "akka-raft { snapshot-entries = 10 }", snapshots: true)
{
    private static readonly Deposit Wrong = new("wrong", 1);
    private static readonly Deposit Right = new("right", 1);

    [Seeds(3)]
    public async Task A_deposed_leader_commits_while_its_disk_still_has_the_entry_that_is_being_replaced()
    {
        var old = await DeposeWithWrongEntryAsync();

        Journal(old).Delay(TimeSpan.FromMilliseconds(2));
        Network.Heal();

        await AwaitConvergence();
        Assert.DoesNotContain(Applied(old), each => Wrong.Equals(each.Command));
    }

    [Seeds(3)]
    public async Task A_deposed_leader_that_takes_a_snapshot_and_crashes_with_the_wrong_entry_on_its_disk_converges()
    {
        var old = await DeposeWithWrongEntryAsync();
        var wrong = Journal(old).Entries[^1];

        // Its new term must be on the disk, or it would not answer, and the leader would send it nothing more.
        Network.Heal();
        var entries = Network.Drop<AppendEntries>(to: old, when: request => request.Entries.Count > 0);
        await Await(() => Journal(old).CurrentTerm > wrong.Term, "the old leader to learn the term");
        Journal(old).Stall();
        Network.Heal(entries);
        var client = CreateClient();
        for (var i = 0; i < 12; i++)
        {
            await Await(client.ProposeAsync(Right));
        }

        await Await(() => Directory.EnumerateFiles(SnapshotFolder(old)).Any(), "the old leader's snapshot");
        await Advance(TimeSpan.FromMilliseconds(200));
        Assert.Equal(wrong, Journal(old).Entries[^1]);
        await Crash(old);
        Journal(old).Resume();
        await Restart(old);

        await AwaitConvergence();
        Assert.DoesNotContain(Applied(old), each => Wrong.Equals(each.Command));
        Assert.Single(Servers.Select(server => Status(server).Digest).Distinct());
    }

    [Seeds(3)]
    public async Task A_leader_is_elected_although_each_write_takes_longer_than_the_election_timeout()
    {
        var leader = await AwaitLeader();
        await AwaitConvergence();
        var term = Status(leader).Term;
        Servers.ToList().ForEach(server => Journal(server).Delay(TimeSpan.FromSeconds(1.5)));

        await Crash(leader);

        Assert.Equal(term.Next, Status(await AwaitLeader(except: leader)).Term);
    }

    [Seeds(3)]
    public async Task A_transfer_reaches_a_target_whose_write_takes_longer_than_the_election_timeout()
    {
        var leader = await AwaitLeader();
        await AwaitConvergence();
        var term = Status(leader).Term;
        var target = Servers.First(server => server != leader);
        Journal(target).Delay(TimeSpan.FromSeconds(1.2));

        var transfer = CreateClient().TransferLeadershipAsync(target);
        await Await(() => Status(target).Role == RaftRole.Candidate, "the target to campaign");
        Propose(leader, Right);

        await Await(transfer);
        Assert.Equal((RaftRole.Leader, term.Next), (Status(target).Role, Status(target).Term));
    }

    [Seeds(100)]
    [Trait("Lane", "nightly-safeguards")]
    public async Task Slow_journals_with_partitions_crashes_and_snapshots_lose_nothing()
    {
        var random = new Random(CurrentSeed);
        List<string> acknowledged = [];
        for (var round = 0; round < 4; round++)
        {
            var leader = await AwaitLeader();
            foreach (var server in Servers)
            {
                Journal(server).Delay(TimeSpan.FromMilliseconds(random.GetItems([0, 2, 20, 100, 400], 1)[0]));
            }

            var victim = random.Next(3) > 0 ? leader : Servers[random.Next(Servers.Count)];
            Network.Isolate(victim);
            var requests = ProposeToAll($"{round} apart");
            await Advance(TimeSpan.FromMilliseconds(random.Next(1500)));
            Network.Heal();
            requests.AddRange(ProposeToAll($"{round} healed"));
            await Advance(TimeSpan.FromMilliseconds(random.Next(500)));
            if (random.Next(2) == 0)
            {
                await Crash(victim);
                await Restart(victim);
            }

            await AwaitConvergence();
            acknowledged.AddRange(requests.Where(each => each.Request.Succeeded).Select(each => each.Account));
        }

        Assert.NotEmpty(acknowledged);
        var lastLeader = await AwaitLeader();
        var balances = acknowledged.ConvertAll(account => Query(lastLeader, new Balance(account)));
        await Await(() => balances.TrueForAll(balance => balance.IsAnswered), "the balances");
        Assert.All(balances, balance => Assert.Equal(1m, balance.Result));
        Assert.Single(Servers.Select(server => Status(server).Digest).Distinct());
        Assert.All(Servers, server => Assert.Null(Status(server).Divergence));
        Assert.Contains(Servers, server => Status(server).SnapshotIndex > LogIndex.Zero);
    }

    private List<(string Account, TestRequest Request)> ProposeToAll(string name) =>
    [
        .. from server in Servers
           from number in Enumerable.Range(0, 3)
           let account = $"{name} {server} {number}"
           select (account, Propose(server, new Deposit(account, 1))),
    ];

    /// <summary>Returns a former leader that is still isolated, and has an entry that the new leader lacks.</summary>
    private async Task<ServerId> DeposeWithWrongEntryAsync()
    {
        var old = await AwaitLeader();
        await AwaitConvergence();
        Network.Isolate(old);
        Propose(old, Wrong);
        await AwaitAnswer(Propose(await AwaitLeader(except: old), Right));
        return old;
    }
}
