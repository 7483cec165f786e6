using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Data;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Journal;

/// <summary>What peers have acknowledged outlasts the process that has heard it.</summary>
public sealed class PromiseFileTests : IDisposable
{
    private const long Peer = 7;
    private const long OtherPeer = 8;

    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _warnings = [];

    private string FilePath => Path.Combine(_folder.Path, PromiseFile.Name);

    [Fact]
    public void The_next_run_knows_each_promise_and_the_run_that_has_made_it()
    {
        using (var first = Lock())
        {
            first.Promises.Table.Add(Peer, run: 1, PromiseOf(10));
            first.Promises.Table.Add(Peer, run: 2, PromiseOf(20));
        }

        using var next = Lock();

        Assert.Equal(PromiseOf(20), next.Promises.Table.OfRunsOtherThan(Peer, run: 3));
        Assert.Equal(PromiseOf(10), next.Promises.Table.OfRunsOtherThan(Peer, run: 2));
    }

    [Fact]
    public async Task A_promise_is_written_while_the_server_runs()
    {
        using var directory = Lock();
        directory.Promises.Table.Add(Peer, run: 1, PromiseOf(10));

        directory.Promises.SaveInBackground();

        await Eventually.IsTrueAsync("the record", () => new FileInfo(FilePath) is { Exists: true, Length: NumberRecord.Length });
        Assert.Equal(PromiseOf(10), new PromiseFile(directory).Table.OfRunsOtherThan(Peer, run: 2));
    }

    [Fact]
    public void A_damaged_or_torn_record_accuses_nobody_and_spoils_no_other()
    {
        using (var first = Lock())
        {
            first.Promises.Table.Add(OtherPeer, run: 1, PromiseOf(30));
            first.Promises.Table.Add(Peer, run: 1, PromiseOf(10));
        }

        var bytes = File.ReadAllBytes(FilePath);
        bytes[33] ^= 1;
        File.WriteAllBytes(FilePath, [.. bytes, 1, 2, 3]);
        using var next = Lock();

        Assert.Equal(default, next.Promises.Table.OfRunsOtherThan(Peer, run: 2));
        Assert.Equal(PromiseOf(30), next.Promises.Table.OfRunsOtherThan(OtherPeer, run: 2));
    }

    [Fact]
    public void A_file_that_cannot_be_written_is_logged_and_stops_nothing()
    {
        using (var directory = Lock())
        {
            Directory.CreateDirectory(FilePath);
            directory.Promises.Table.Add(Peer, run: 1, PromiseOf(10));
        }

        Assert.Contains("the file 'promises' cannot be updated", Assert.Single(_warnings));
    }

    public void Dispose() => _folder.Dispose();

    private static Promise PromiseOf(long index) => new(new Term(3), new LogIndex(index));

    private DataDirectory Lock() => DataDirectory.Lock(
        _folder.Path,
        new RaftJournal("none", Config.Empty, Config.Empty),
        new DirectoryIdentity(ClusterFormat.Latest, "c", "a"),
        _warnings.Add);
}
