using System.Collections.Concurrent;
using AkkaRaft.TestKit.Time;
using Xunit;

namespace AkkaRaft.TestKit.Xunit;

/// <summary>
/// Disposes of the specs that xunit leaves running. That must wait for a spec's own <c>DisposeAsync</c>, which may still use the cluster,
/// and xunit has no hook after it. So it happens when the test class ends, or many tests later.
/// </summary>
internal sealed class SpecCleanup : IDisposable
{
    // Far more than the tests that can run at once, but few enough for the memory.
    private static readonly int MaxRunning = Math.Max(32, 4 * Environment.ProcessorCount);

    private readonly ConcurrentQueue<RaftTestKit> _running = [];

    /// <summary>
    /// The failures from disposing of specs. They belong to earlier tests, so they must not fail the one that happens to be ending.
    /// </summary>
    private readonly ConcurrentQueue<Exception> _failures = [];

    public static SpecCleanup Current => (SpecCleanup)TestContext.Current.GetFixture(typeof(SpecCleanup)).AsTask().Block()!;

    public void Add(RaftTestKit spec)
    {
        _running.Enqueue(spec);
        DisposeOfOldest(keep: MaxRunning);
    }

    public void Dispose()
    {
        DisposeOfOldest(keep: 0);
        if (!_failures.IsEmpty)
        {
            throw new AggregateException("A check has failed after the DisposeAsync of a spec.", _failures);
        }
    }

    private void DisposeOfOldest(int keep)
    {
        while (_running.Count > keep && _running.TryDequeue(out var spec))
        {
            try
            {
                spec.Dispose();
            }
            catch (Exception failure)
            {
                _failures.Enqueue(failure);
            }
        }
    }
}
