using System.Runtime.CompilerServices;

namespace AkkaRaft.Core;

/// <summary>
/// Links a rare branch to the test that explains it. That test fails if it does not reach the branch. In other tests and in production, a
/// mark costs one thread-static read.
/// </summary>
internal static class CoverageMark
{
    [ThreadStatic]
    private static Expectation? _expected;

    public static void Hit(string test)
    {
        if (_expected is { } expected && expected.Test == test)
        {
            expected.IsHit = true;
        }
    }

    public static IDisposable Expect([CallerMemberName] string method = "", [CallerFilePath] string file = "") =>
        _expected = new Expectation($"{Path.GetFileNameWithoutExtension(file)}.{method}");

    /// <summary>Fails its test on disposal, unless the branch was reached.</summary>
    private sealed class Expectation(string test) : IDisposable
    {
        public string Test => test;

        public bool IsHit { get; set; }

        public void Dispose()
        {
            _expected = null;
            if (!IsHit)
            {
                throw new InvalidOperationException($"The branch that names {test} was not reached.");
            }
        }
    }
}
