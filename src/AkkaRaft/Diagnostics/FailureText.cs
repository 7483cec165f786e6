namespace AkkaRaft.Diagnostics;

/// <summary>Turns exceptions into short phrases for log lines and replies.</summary>
internal static class FailureText
{
    private const int MaxLength = 2000;

    /// <summary>
    /// Joins the messages of an exception and its innermost cause. Uses the last exception of an aggregate, because a journal reports a
    /// failed rollback before the error that caused the rollback.
    /// </summary>
    public static string Of(Exception failure)
    {
        while (failure is AggregateException { InnerExceptions: [.., var last] })
        {
            failure = last;
        }

        var cause = failure;
        while (cause.InnerException is { } inner)
        {
            cause = inner;
        }

        var noticed = LineOf(failure);
        var root = LineOf(cause);
        return noticed.Contains(root, StringComparison.Ordinal) ? noticed : $"{noticed}: {root}";
    }

    /// <summary>Truncates text from user code so that it fits in a message.</summary>
    public static string Shortened(string text) => text.Length <= MaxLength ? text : $"{text[..MaxLength]} …";

    private static string LineOf(Exception failure) => Shortened(failure.Message).ReplaceLineEndings(" ").TrimEnd('.');
}
