using AkkaRaft.Messages;

namespace AkkaRaft.Diagnostics;

/// <summary>Turns exceptions into short phrases for log lines and replies.</summary>
internal static class FailureText
{
    /// <summary>The longest field of a log entry. It has room for a few shortened messages and our advice.</summary>
    public const int MaxLoggedLength = 8000;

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

    /// <summary>
    /// Truncates text from user code so that it fits in a message. The result is valid Unicode, so it is the same after it was stored.
    /// </summary>
    public static string Shortened(string text) =>
        StoredText.Of(text.Length <= MaxLength ? text : $"{StoredText.Cut(text, MaxLength)} …");

    /// <summary>Cuts out the middle of a long text, because our messages end with what to do.</summary>
    public static string ForLog(string text)
    {
        const int kept = MaxLoggedLength / 2;
        return text.Length <= MaxLoggedLength
            ? text
            : StoredText.Of($"{text[..kept]} … ({text.Length - MaxLoggedLength} more characters) … {text[^kept..]}");
    }

    /// <summary>Returns the shortened message. The user's exception may override that property, so it may be null or throw.</summary>
    public static string MessageOf(Exception failure)
    {
        try
        {
            return Shortened(failure.Message ?? "");
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            return $"(its Message threw {cause.GetType().Name})";
        }
    }

    /// <summary>Returns the message as a phrase that can stand inside a sentence.</summary>
    public static string LineOf(Exception failure) => MessageOf(failure).ReplaceLineEndings(" ").TrimEnd('.');
}
