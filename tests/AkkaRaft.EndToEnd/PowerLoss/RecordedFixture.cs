using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;

namespace AkkaRaft.EndToEnd.PowerLoss;

/// <summary>A recording that the tests of a class share. It is kept if one of them fails.</summary>
public abstract class RecordedFixture : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-powerloss-").FullName;
    private bool _isKept;

    internal PowerLossRecording Recording { get; private set; } = null!;

    private protected abstract JournalKind Journal { get; }

    /// <summary>How many times the node is started.</summary>
    private protected virtual int Starts => 1;

    public async Task InitializeAsync()
    {
        if (SystemPackages.WhySkipped(SystemPackage.Strace) is null)
        {
            Recording = await PowerLossRecording.MakeAsync(_folder, acknowledgements: 200, Journal, Starts);
        }
    }

    public Task DisposeAsync()
    {
        if (!_isKept)
        {
            Directory.Delete(_folder, recursive: true);
        }

        return Task.CompletedTask;
    }

    internal string Keep()
    {
        _isKept = true;
        return _folder;
    }
}
