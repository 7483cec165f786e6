using System.Text.RegularExpressions;

namespace AkkaRaft.Tidy;

/// <summary>Words that no reader should meet, because the field has another, and what to say instead.</summary>
internal static partial class Words
{
    /// <summary>Notes of unfinished work.</summary>
    public static readonly Regex Unfinished = UnfinishedPattern();

    /// <summary>A pattern for each, and the usual word.</summary>
    public static readonly IReadOnlyList<(Regex Pattern, string Instead)> Unusual =
    [
        (Of(@"\bthe lead\b(?! (time|role))|\bits lead\b|\ba lead\b"), "leadership, leadership transfer"),
        (Of(@"\btakes? part\b"), "ready"),
        (Of(@"\b(each|this|former|earlier|one) life\b|\blives of\b"), "restart, incarnation"),
        (Of(@"\blost (its|their) memory\b|\bforgetful\b"), "data loss, stale incarnation"),
        (Of(@"\b(IsNews|OnRefused|HintIndex|HintTerm|Deciding|EnterLead|LeaveLead|IsOfAnotherMembership)\b"), "the names of the paper"),
        (Of(@"\b(AnswerLater|WaitedInVain|SilentMembers|SilentSince|AnswerBox|LookAtDisk|HandIn\w*|PassOn|TellFailure|MayCome|MayBeHeard)\b"),
            "the usual names"),
        (Of(@"\bknocks?\b|\bwhoever stands behind\b|\bin the midst of\b|\bminds\b"), "plain words"),
        (Of(@"(?<!\b(is|are|lags?|falls?|fell|fallen|far|lagging) )\bbehind\b|\bahead of\b(?! time)"), "after, before"),
        (Of(@"\b(anew|for ever|no more(?! than)|(go|goes|went|going) on)\b"), "again, forever, no longer, continues"),
        (Of(@"\b(so many|beside|as far as|in vain)\b"), "up to N, next to, if known, timed out"),
        (Of(@"(?<!there )\b(is|are) no\b(?! longer)|\bsay (--|akka)"), "is not a, set"),
        (Of(@"\b((tells?|told|knows?) of|who leads|for want of|whoever)\b"), "refers to, the leader, because there is no, a server that"),
        (Of(@"\b(hears?|heard|believe[sd]?)\b"), "receives, accepts"),
    ];

    private static Regex Of(string pattern) => new(pattern, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b")]
    private static partial Regex UnfinishedPattern();
}
