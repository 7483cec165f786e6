using AkkaRaft.TestKit.Time;
using Xunit;

namespace AkkaRaft.TestKit.Xunit;

/// <summary>
/// Disposes of a spec that xunit has left running. That must wait for the spec's own <c>DisposeAsync</c>, which may still use the cluster,
/// and xunit has no hook after it. So it happens at the end of the class's next test, or of the class.
/// </summary>
internal sealed class SpecCleanup : IDisposable
{
    private RaftTestKit? _last;

    public static SpecCleanup Current => (SpecCleanup)TestContext.Current.GetFixture(typeof(SpecCleanup)).AsTask().Block()!;

    public void Replace(RaftTestKit? spec) => Interlocked.Exchange(ref _last, spec)?.Dispose();

    public void Dispose() => Replace(null);
}
