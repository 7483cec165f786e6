namespace AkkaRaft.Tidy;

/// <summary>A test's findings, one per line.</summary>
internal static class Findings
{
    /// <summary>Fails with all findings, if there are any.</summary>
    public static void AssertNone(IEnumerable<string> findings)
    {
        var all = findings.ToList();
        if (all.Count > 0)
        {
            Assert.Fail($"{all.Count} findings:{Environment.NewLine}{string.Join(Environment.NewLine, all)}");
        }
    }
}
