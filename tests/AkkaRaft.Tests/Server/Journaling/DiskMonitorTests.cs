using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core.Membership;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal;
using AkkaRaft.Server;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Settings;

namespace AkkaRaft.Tests.Server.Journaling;

/// <summary>Each round of the monitor must have a result, because the result starts the next round.</summary>
public sealed class DiskMonitorTests : Akka.TestKit.Xunit2.TestKit
{
    [Fact]
    public async Task A_path_that_the_system_refuses_is_reported_as_not_measured()
    {
        var disk = await MeasureAsync("no\0path", data: null);

        Assert.Null(disk.FreeBytes);
        Assert.False(disk.IsFull);
        Assert.Contains("cannot be measured", disk.Details);
    }

    [Fact]
    public async Task Maintenance_that_throws_is_a_problem_and_the_disk_is_still_measured()
    {
        using var folder = new TemporaryFolder();
        var journal = new RaftJournal("none", Config.Empty, Config.Empty) { Files = new FailingFiles(folder.Path) };
        var owner = new DirectoryIdentity(ClusterFormat.Latest, "app", "node1");
        using var data = DataDirectory.Lock(folder.Path, journal, owner, Assert.Fail);

        var disk = await MeasureAsync(folder.Path, data);

        Assert.True(disk.FreeBytes > 0);
        Assert.Contains("no maintenance today", Assert.Single(disk.Problems).Description);
    }

    private Task<DiskMeasured> MeasureAsync(string directory, DataDirectory? data)
    {
        var config = ConfigurationFactory.ParseString(SettingsTests.Good);
        var settings = RaftSettings.From(config) with { DiskDirectory = directory, MinFreeDiskBytes = 1 };
        return DiskMonitor.MeasureAsync(Sys, settings, data, wasFull: false)!;
    }

    private sealed class FailingFiles(string directory) : IJournalFiles
    {
        public string Location => Path.Combine(directory, "journal");

        public string Maintain() => throw new InvalidOperationException("no maintenance today");

        public IJournalFiles In(string dataDirectory) => this;

        public bool Exists(string serverId) => false;

        public string? OtherOwner(string serverId) => null;

        public string? FindBrokenWrite(string serverId) => null;

        public IEnumerable<string> PathsOf(string serverId) => [];

        public JournalCopy Copy(string serverId, string temporary, bool isInUse) => throw new NotSupportedException();

        public Task ClosePluginAsync(ActorSystem system, string plugin, string serverId) => Task.CompletedTask;

        public void ClosePool()
        {
        }
    }
}
