using AkkaRaft.Core.Engine;

namespace AkkaRaft.Data;

/// <summary>A state cannot be written or read back, or would come back changed. A retry does not help.</summary>
/// <param name="problem">Says what is wrong and what to do. It has the path of a member, but never its content.</param>
/// <param name="cause">The exception from the user's code, if any.</param>
internal sealed class UnrestorableStateException(string problem, Exception? cause = null) : Exception(problem, cause)
{
    /// <summary>Whether an exception comes from the state itself, and not from the disk, a lack of memory or a stop.</summary>
    public static bool IsFaultOfState(Exception cause) => cause switch
    {
        // The user's Restore has asked for more than its WriteTo wrote.
        EndOfStreamException => true,
        UnrestorableStateException or IOException or OperationCanceledException or TimeoutException => false,
        _ => !OutOfMemory.IsCauseOf(cause),
    };
}
