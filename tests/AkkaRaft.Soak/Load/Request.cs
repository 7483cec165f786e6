using System.Security.Cryptography;

namespace AkkaRaft.Soak.Load;

internal enum RequestKind
{
    Read,
    Write,
    Delete,
    CompareAndSet,
}

/// <summary>What a register holds. The version counts the writes since the last deletion, so a repeated write shows.</summary>
/// <param name="Value">A number that only one request writes, or 0 if the register is empty.</param>
/// <param name="Version">As in etcd.</param>
internal readonly record struct Content(long Value, long Version)
{
    public static Content Empty => default;

    /// <summary>The answer of a state in which a failing command has left a trace.</summary>
    public static Content Spoiled => new(-1, -1);

    public override string ToString() => this == Empty ? "nothing" : $"{Value} (version {Version})";
}

/// <summary>An operation on a register. Its answer is always the content before it.</summary>
/// <param name="Key">The register.</param>
/// <param name="Kind">What to do.</param>
/// <param name="Value">The value to write.</param>
/// <param name="Expected">The value that a compare-and-set requires.</param>
/// <param name="NeedsFixes">The request fails in a build with fewer fixes.</param>
internal sealed record Request(string Key, RequestKind Kind, long Value = 0, long Expected = 0, int NeedsFixes = 0)
{
    /// <summary>What each write stores in addition to its value, so that a log that is never trimmed shows within minutes.</summary>
    public static string Padding { get; } = Convert.ToBase64String(RandomNumberGenerator.GetBytes(1500));

    public Content ApplyTo(Content before) => Kind switch
    {
        RequestKind.Write => new Content(Value, before.Version + 1),
        RequestKind.CompareAndSet when before.Value == Expected => new Content(Value, before.Version + 1),
        RequestKind.Delete => Content.Empty,
        _ => before,
    };

    public override string ToString() => Kind switch
    {
        RequestKind.Write => $"write {Key} = {Value}{(NeedsFixes > 0 ? $" with fix {NeedsFixes}" : "")}",
        RequestKind.CompareAndSet => $"set {Key} = {Value} if {Expected}",
        RequestKind.Delete => $"delete {Key}",
        _ => $"read {Key}",
    };
}

internal enum Outcome
{
    Answered,

    /// <summary>The request had no effect, and could be repeated.</summary>
    Refused,

    /// <summary>The request had no effect, because its own code threw.</summary>
    Failed,

    /// <summary>The request may take effect at any time, or never.</summary>
    Indeterminate,
}

/// <summary>The reply to a client. Only an answer has a content, and only the other outcomes have a reason.</summary>
internal sealed record Reply(Outcome Outcome, Content Before = default, string Reason = "");
