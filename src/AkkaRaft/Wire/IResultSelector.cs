using AkkaRaft.Messages;

namespace AkkaRaft.Wire;

/// <summary>
/// A command or query that is serialized as a more general one. A delete and a compare-and-set are both transactions in the log, so the
/// bytes of a result do not say which type the caller expects. <see cref="ResultKind"/> does: it is appended to the result's manifest, and
/// the caller's serializer uses it to create that type. It never enters the log.
/// </summary>
internal interface IResultSelector
{
    /// <summary>Separates the result's own manifest from <see cref="ResultKind"/>.</summary>
    const char Separator = '>';

    /// <summary>The longest <see cref="ResultKind"/> that a server accepts. It must fit into the space that a frame reserves.</summary>
    const int MaxLength = 32;

    /// <summary>A name that the request's serializer knows.</summary>
    string ResultKind { get; }

    /// <summary>Appends a result kind to a result's manifest. An empty kind changes nothing.</summary>
    static Payload? Select(Payload? result, string kind)
    {
        if (result is null || kind.Length == 0)
        {
            return result;
        }

        return result with { Manifest = result.Manifest + Separator + kind };
    }

    /// <summary>Returns the result kind of any command or query; most have none, which is the empty string.</summary>
    static string KindOf(object? request) => (request as IResultSelector)?.ResultKind ?? "";
}

/// <summary>
/// What a serializer returns for a selected result if the state machine refused the request and changed nothing. <see cref="RaftClient"/>
/// throws the exception. An actor receives a rejection, so that it cannot mistake the refusal for a committed write.
/// </summary>
internal sealed record RefusedResult(Exception Cause);
