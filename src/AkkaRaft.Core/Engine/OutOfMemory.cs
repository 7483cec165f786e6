namespace AkkaRaft.Core.Engine;

/// <summary>Recognizes a lack of memory, which is the server's fault and never a command's.</summary>
internal static class OutOfMemory
{
    /// <summary>Whether an exception is or wraps an <see cref="OutOfMemoryException"/>, as those of serializers do.</summary>
    public static bool IsCauseOf(Exception? failure) =>
        failure is OutOfMemoryException || (failure is not null && IsCauseOf(failure.InnerException));
}
