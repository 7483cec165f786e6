using System.Text;
using AkkaRaft.Core.Log;
using AkkaRaft.Sharding.Entities;
using AkkaRaft.Sharding.Journal;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Testing;
using AkkaRaft.Wire;
using FsCheck;
using FsCheck.Fluent;
using static AkkaRaft.Testing.Extremes;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A region reads whatever it writes: its placement, its journal, its entities and its backup.</summary>
public sealed class StoredFormatTests
{
    private static readonly Gen<string> EntityIds = Gen.Frequency(
        (9, Text.Where(id => Encoding.UTF8.GetByteCount(id) is > 0 and <= EntityPayload.MaxIdBytes)),
        (1, Gen.Elements(new string('x', EntityPayload.MaxIdBytes), new string('ü', EntityPayload.MaxIdBytes / 2))));

    private static readonly Gen<PlacedNode> Nodes =
        from id in Between(1, uint.MaxValue)
        from host in Gen.Elements("127.0.0.1", "[::1]", "node-1.raft.svc", "under_score")
        from port in Between(1, ushort.MaxValue)
        from state in Gen.Elements(Enum.GetValues<RegionNodeState>())
        select new PlacedNode(new NodeId((uint)id), $"akka.ssl.tcp://app@{host}:{port}", state);

    [Fact]
    public void A_placement_comes_back_from_its_file()
    {
        var maps =
            from now in Utc
            from version in Between(1, long.MaxValue)
            from candidates in Gen.Choose(1, 6).SelectMany(count => Nodes.ArrayOf(count))
            let nodes = candidates.DistinctBy(node => node.Id).ToArray()
            from groups in Gen.Choose(2, 5).SelectMany(count => GroupOn(nodes).ArrayOf(count))
            select new PlacementMap(HistoryStart.NewId(now, random: 0), version, [.. nodes], [.. groups])
            {
                IsRestored = version % 2 == 0,
                Abandoned = [.. nodes.Skip(2).Select(node => node.Id)],
                Retired = [.. nodes.Skip(1).Select(node => node.Id)],
                FirstNodes = [.. nodes.Reverse().Select(node => node.Id)],
                SampleGroups = [-1, groups.Length],
            };
        using var folder = new TemporaryFolder();

        ForAll(maps, count: 50, assert: map =>
        {
            MapFormat.Save(map, folder.Path);

            var read = MapFormat.Load(folder.Path)!;

            Assert.Equal(map.Nodes.ToArray(), read.Nodes.ToArray());
            Assert.Equal(map.Groups.Select(group => group.Replicas.ToArray()), read.Groups.Select(group => group.Replicas.ToArray()));
            Assert.Equal(map.Groups.Select(group => group.Leaving.ToArray()), read.Groups.Select(group => group.Leaving.ToArray()));
            Assert.Equal(map.Groups.Select(group => (group.Seed, group.History)), read.Groups.Select(group => (group.Seed, group.History)));
            Assert.Equal(map.Abandoned.ToArray(), read.Abandoned.ToArray());
            Assert.Equal(map.Retired.ToArray(), read.Retired.ToArray());
            Assert.Equal(map.FirstNodes.ToArray(), read.FirstNodes.ToArray());
            Assert.Equal(map.SampleGroups.ToArray(), read.SampleGroups.ToArray());

            // A record compares arrays by reference. This covers all other properties, including future ones.
            Assert.Equal(map, read with
            {
                Nodes = map.Nodes,
                Groups = map.Groups,
                Abandoned = map.Abandoned,
                Retired = map.Retired,
                FirstNodes = map.FirstNodes,
                SampleGroups = map.SampleGroups,
            });
        });
    }

    [Fact]
    public void The_records_of_all_groups_come_back_from_the_batches()
    {
        var serializer = new RegionSerializer(null!);
        ForAll(Text.Zip(Bytes).UpTo(4).UpTo(4).Zip(Between(1, ProtoReader.MaxNumber)), values =>
        {
            var (writes, first) = values;
            var streams = new GroupStreams();
            List<(long, Wire.Proto.Batch)> stored = [];
            foreach (var write in writes)
            {
                List<GroupRecord> records = [];
                foreach (var (stream, data) in write)
                {
                    records.Add(streams.Append(stream, Math.Max(first, streams.HighestOf(stream) + 1), "je", data));
                }

                var bytes = serializer.ToBinary(new JournalBatch(streams.NextBatch(records, trimBytes: 0)));
                stored.Add((streams.LastPosition, ((JournalBatch)serializer.FromBinary(bytes, "jg")).Batch));
            }

            var loaded = GroupStreams.Load(stored, streams.LastPosition);

            Assert.Equal(streams.Names, loaded.Names);
            Assert.Equal(streams.Names.SelectMany(streams.RecordsOf), loaded.Names.SelectMany(loaded.RecordsOf));
        });
    }

    [Fact]
    public void A_command_comes_back_with_the_id_of_its_entity() => ForAll(EntityIds.Zip(Text).Zip(Bytes), values =>
    {
        var ((id, manifest), data) = values;
        var command = new Command(PayloadCodec.TypedJsonId, manifest, data);

        Assert.Equal((id, command), EntityPayload.Unwrap(EntityPayload.Wrap(id, command)));
    });

    [Fact]
    public void Entities_come_back_from_a_snapshot()
    {
        var states =
            from text in AnyText
            from number in AnyLong
            from time in Utc
            from isNull in Flag
            select (object?)(isNull ? null : new Note(text, TimeSpan.FromTicks(number), time));

        ForAll(EntityIds.Zip(states).UpTo(5), entities =>
        {
            var written = entities.DistinctBy(entity => entity.Item1).ToDictionary();
            using var snapshot = new MemoryStream();
            HistoryStart? history = written.Count % 2 == 0 ? null : new HistoryStart(long.MaxValue / 2);
            new EntityCapture([.. written], typeof(Note)) { History = history }.WriteTo(snapshot);
            snapshot.Position = 0;

            Assert.Equal(written, EntityCapture.Read(snapshot, typeof(Note), out var read));
            Assert.Equal(history, read);
        });
    }

    [Trait("Lane", "ci")]
    [Fact]
    public async Task Extreme_ids_and_timers_come_back_from_a_backup_and_invalid_ids_are_refused()
    {
        List<string> ids = [];
        ForAll(EntityIds, ids.Add, count: 40);
        await using var cluster = new RegionCluster(groups: 2);
        await cluster.StartAsync(1, 2, 3);
        await Task.WhenAll(ids.Select(id => cluster[1].ProposeAsync(id, new Deposit(1m))));
        await Task.WhenAll(ids.Select(id => cluster[1].ProposeAsync(id, new DepositLater(1m, TimeSpan.MaxValue))));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => cluster[1].ProposeAsync("\ud800", new Deposit(1m)));
        await using (var file = File.Create(cluster.PathOf("backup.zip")))
        {
            await cluster[1].BackupAsync(file);
        }

        await cluster.KillAsync(1, 2, 3);
        cluster.Configure = (region, node) => region.RestoreFrom = node == 4 ? cluster.PathOf("backup.zip") : null;
        await cluster.StartAsync(4, 5, 6);

        foreach (var (id, deposits) in ids.CountBy(id => id))
        {
            Assert.Equal(deposits, await cluster[4].QueryAsync(id, new Balance()));
        }
    }

    private static Gen<GroupPlacement> GroupOn(PlacedNode[] nodes)
    {
        var replicas =
            from node in Gen.Elements(nodes)
            from number in Between(1, int.MaxValue)
            select new ReplicaId(node.Id, (int)number);
        return
            from placed in replicas.ArrayOf(PlacementMap.ReplicasOn(nodes.Length))
            from leaving in replicas.UpTo(2)
            from history in Between(0, long.MaxValue)
            select new GroupPlacement([.. placed], [.. leaving]) { Seed = history % 2 == 0 ? null : placed[0], History = history };
    }

    public sealed record Note(string Text, TimeSpan Span, DateTime Time);
}
