using System.Diagnostics;
using System.Text;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// Stands in the log for an exception that is too long to print, or whose message has control characters. It has the types, messages and
/// first frames.
/// </summary>
internal sealed class ShortenedException : Exception
{
    private const int MaxLength = 32_000;
    private const int MaxExceptions = 8;
    private const int MaxFrames = 200;
    private const int KeptFrames = 20;

    private readonly Lazy<string> _text;

    private ShortenedException(Exception original)
        : base($"{original.GetType()}: {PlainText.OneLine(FailureText.Of(original))}")
    {
        OriginalType = original.GetType();

        // Reading a deep stack takes long, so the logger's thread does it.
        _text = new Lazy<string>(() => Describe(original));
    }

    public Type OriginalType { get; }

    public override string StackTrace => _text.Value;

    /// <summary>
    /// Makes an exception fit for the log. An ordinary one is returned as it is, so that loggers and event filters see its type.
    /// </summary>
    /// <remarks>Measuring a very deep stack can take half a second, so call this where the user's code ran, not in the server.</remarks>
    public static Exception Of(Exception failure) => failure is ShortenedException || IsShort(failure)
        ? failure
        : new ShortenedException(failure);

    public override string ToString() => _text.Value;

    private static bool IsShort(Exception failure)
    {
        // Count first: printing the 150,000 frames of a cyclic state takes seconds.
        var all = WithCauses(failure).Take(MaxExceptions + 1).ToList();
        if (all.Count > MaxExceptions || all.Exists(each => new StackTrace(each).FrameCount > MaxFrames))
        {
            return false;
        }

        try
        {
            return failure.Message.Length <= MaxLength && failure.ToString().Length <= MaxLength
                && all.TrueForAll(each => PlainText.IsOneLine(each.Message));
        }
        catch (Exception)
        {
            // The user's exception overrides a member, and it would fail in the logger too.
            return false;
        }
    }

    private static string Describe(Exception failure)
    {
        var text = new StringBuilder();
        var root = failure;
        while (root.InnerException is { } inner)
        {
            root = inner;
        }

        foreach (var each in WithCauses(failure).Take(MaxExceptions).Union([root]))
        {
            var frames = new StackTrace(each).GetFrames();
            text.Append(text.Length == 0 ? "" : " ---> ");
            text.AppendLine($"{each.GetType()}: {PlainText.OneLine(FailureText.MessageOf(each))}");
            text.Append(new StackTrace(frames.Take(KeptFrames)));
            if (frames.Length > KeptFrames)
            {
                text.AppendLine($"   … and {frames.Length - KeptFrames} more frames");
            }
        }

        return FailureText.ForLog(text.ToString().TrimEnd());
    }

    private static IEnumerable<Exception> WithCauses(Exception failure)
    {
        IEnumerable<Exception> causes = failure switch
        {
            AggregateException several => several.InnerExceptions,
            { InnerException: { } inner } => [inner],
            _ => [],
        };
        return causes.SelectMany(WithCauses).Prepend(failure);
    }
}
