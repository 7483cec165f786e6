namespace AkkaRaft.Data;

/// <summary>Compares the format of stored entries with that of the state machine's code.</summary>
internal static class StateFormats
{
    /// <summary>Returns a state machine's format, or 0 if it has none.</summary>
    public static int Of(IStateMachine machine) => (machine as IHasStateFormat)?.StateFormat ?? 0;

    /// <summary>
    /// Returns why the state machine cannot replay the data, or null. The text ends a sentence whose subject is the data.
    /// </summary>
    public static string? WhyRefused(int written, int needed)
    {
        if (needed == 0 || written == needed)
        {
            return null;
        }

        if (written > needed)
        {
            return "was written by a newer version of the state machine. Use that version";
        }

        return "was written by another state machine or by an older version, so it would not replay as it was written. The data is intact."
            + " Use the program that wrote it, or choose another directory";
    }
}

/// <summary>A state machine whose entries replay only under the format in which they were written.</summary>
internal interface IHasStateFormat
{
    /// <summary>
    /// The format's number. It changes whenever old entries would no longer replay as they were written. A server refuses a journal with
    /// another format.
    /// </summary>
    int StateFormat { get; }
}
