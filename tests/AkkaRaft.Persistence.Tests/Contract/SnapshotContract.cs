using Akka.Actor;
using Akka.Persistence;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Contract;

/// <summary>What Akka.Persistence requires of a snapshot store. Snapshot n is taken at minute n.</summary>
[Trait("Lane", "ci")]
public abstract class SnapshotContract(PluginHost host)
{
    private readonly ActorSystem _system = host.System;
    private readonly string _id = Events.NewId();

    [Theory]
    [InlineData(long.MaxValue, 99, long.MaxValue, 30L)]
    [InlineData(29, 99, long.MaxValue, 20L)]
    [InlineData(20, 99, long.MaxValue, 20L)]
    [InlineData(long.MaxValue, 99, 19, 10L)]
    [InlineData(long.MaxValue, 20, long.MaxValue, 20L)]
    [InlineData(25, 19, long.MaxValue, 10L)]
    [InlineData(9, 99, long.MaxValue, null)]
    [InlineData(long.MaxValue, 9, long.MaxValue, null)]
    public async Task The_newest_snapshot_within_the_bounds_is_selected(long maxNumber, int maxMinute, long toNumber, long? expected)
    {
        await SaveAsync(10, 20, 30);

        var selected = await LoadAsync(new SnapshotSelectionCriteria(maxNumber, At(maxMinute)), toNumber);

        Assert.Equal(expected is { } number ? MetadataOf(number) : null, selected?.Metadata);
        Assert.Equal(expected is null ? null : $"state {expected}", selected?.Snapshot);
    }

    [Fact]
    public async Task An_unknown_id_has_no_snapshot_and_deleting_one_succeeds()
    {
        Assert.Null(await LoadAsync(SnapshotSelectionCriteria.Latest));
        await AskAsync<DeleteSnapshotSuccess>(new DeleteSnapshot(MetadataOf(1)));
    }

    [Fact]
    public async Task A_snapshot_replaces_one_with_the_same_number()
    {
        await SaveAsync(10);
        var later = new SnapshotMetadata(_id, 10, At(11));

        await AskAsync<SaveSnapshotSuccess>(new SaveSnapshot(later, "newer"));

        Assert.Equal(new SelectedSnapshot(later, "newer"), await LoadAsync(SnapshotSelectionCriteria.Latest));
    }

    [Fact]
    public async Task One_snapshot_is_deleted_with_its_time_a_later_one_or_none_but_not_with_an_earlier_time()
    {
        await SaveAsync(10, 20, 30, 40);

        await AskAsync<DeleteSnapshotSuccess>(new DeleteSnapshot(new SnapshotMetadata(_id, 10, At(9))));
        await AskAsync<DeleteSnapshotSuccess>(new DeleteSnapshot(new SnapshotMetadata(_id, 20, DateTime.MinValue)));
        await AskAsync<DeleteSnapshotSuccess>(new DeleteSnapshot(MetadataOf(30)));
        await AskAsync<DeleteSnapshotSuccess>(new DeleteSnapshot(new SnapshotMetadata(_id, 40, At(41))));

        Assert.Equal([10], await NumbersAsync());
    }

    [Theory]
    [InlineData(20, 99, "30")]
    [InlineData(long.MaxValue, 10, "30 20")]
    [InlineData(30, 20, "30")]
    [InlineData(9, 99, "30 20 10")]
    [InlineData(-990, 99, "30 20 10")]
    [InlineData(long.MaxValue, 99, "")]
    public async Task Snapshots_are_deleted_by_criteria(long maxNumber, int maxMinute, string left)
    {
        await SaveAsync(10, 20, 30);

        await AskAsync<DeleteSnapshotsSuccess>(new DeleteSnapshots(_id, new SnapshotSelectionCriteria(maxNumber, At(maxMinute))));

        Assert.Equal(left, string.Join(' ', await NumbersAsync()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5_000_000)]
    public async Task An_empty_or_a_large_snapshot_comes_back_as_it_was(int size)
    {
        var state = new byte[size];
        new Random(1).NextBytes(state);
        var writer = await Writer.WithAsync(_system, _id, "one");

        Assert.IsType<SaveSnapshotSuccess>(await writer.SaveAsync(state));
        await writer.PersistAsync("two");

        var restarted = await Writer.StartAsync(_system, _id);
        Assert.Equal(state, (byte[])restarted.Offered!.Snapshot);
        Assert.Equal(["two"], restarted.Replayed);
    }

    [Fact]
    public async Task A_snapshot_that_cannot_be_read_fails_the_recovery()
    {
        var writer = await Writer.WithAsync(_system, _id, "one");
        await writer.SaveAsync(new Note("unreadable"));
        await writer.DeleteAsync(1);

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => Writer.StartAsync(_system, _id));

        Assert.Contains("This note cannot be read.", $"{failure}");
    }

    private static DateTime At(long minute) => new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddMinutes(minute).AddTicks(7);

    private SnapshotMetadata MetadataOf(long number) => new(_id, number, At(number));

    private Task<T> AskAsync<T>(object request) => _system.SnapshotStore().Ask<T>(request, Eventually.Timeout);

    private async Task SaveAsync(params long[] numbers)
    {
        foreach (var number in numbers)
        {
            await AskAsync<SaveSnapshotSuccess>(new SaveSnapshot(MetadataOf(number), $"state {number}"));
        }
    }

    private async Task<SelectedSnapshot?> LoadAsync(SnapshotSelectionCriteria criteria, long to = long.MaxValue) =>
        (await AskAsync<LoadSnapshotResult>(new LoadSnapshot(_id, criteria, to))).Snapshot;

    private async Task<List<long>> NumbersAsync()
    {
        List<long> numbers = [];
        while (await LoadAsync(SnapshotSelectionCriteria.Latest, numbers is [.., var last] ? last - 1 : long.MaxValue) is { } selected)
        {
            numbers.Add(selected.Metadata.SequenceNr);
        }

        return numbers;
    }
}
