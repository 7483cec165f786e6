namespace AkkaRaft.Storage;

/// <summary>Compares the format of stored entries with that of the state machine's code.</summary>
internal static class StateFormats
{
    /// <summary>Returns the end of a sentence whose subject is the data, or null if the state machine can replay the data.</summary>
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

        return "was written by an older version or by another state machine, so it would not replay as it was written. The data is intact."
            + " To move it, take a backup with the version that wrote it (akkaraft backup), and restore that backup with this version"
            + " into an empty data directory (akkaraft restore)";
    }
}
