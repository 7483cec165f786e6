using AkkaRaft.Soak.Subjects;

namespace AkkaRaft.Soak.Faults;

/// <summary>Takes one backup while the faults go on. It tries one node after the other until the command succeeds.</summary>
internal sealed class Backups(Subject subject, string file) : IAsyncDisposable
{
    private Background? _attempts;
    private volatile Period? _taken;
    private volatile string _lastFailure = "the first attempt has not ended";

    public void Begin() => _attempts ??= new Background(subject.Cluster.Log, RepeatAsync);

    /// <summary>Waits for the backup, and returns the period in which it was taken.</summary>
    public async Task<Period> FinishAsync()
    {
        Begin();
        await subject.Cluster.UntilAsync("the backup", () => Task.FromResult(_taken is null ? _lastFailure : null));
        return _taken!;
    }

    public ValueTask DisposeAsync() => _attempts?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task RepeatAsync(CancellationToken stop)
    {
        var log = subject.Cluster.Log;
        for (var attempt = 0; _taken is null; attempt++)
        {
            await Task.Delay(TimeSpan.FromSeconds(attempt == 0 ? 0 : 3), stop);
            var members = subject.Cluster.Members;
            var contact = members[attempt % members.Count];
            await log.DuringAsync("backup", $"from {contact}", async () =>
            {
                var start = log.Now;
                if (await subject.OperateAsync([contact], "backup", file) is { } failure)
                {
                    _lastFailure = failure;
                    return;
                }

                _taken = new Period("backup", file, start, log.Now);
            });
        }
    }
}
