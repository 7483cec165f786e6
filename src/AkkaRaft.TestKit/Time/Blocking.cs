namespace AkkaRaft.TestKit.Time;

/// <summary>Helpers that block the calling thread, for the TestKit's synchronous methods.</summary>
internal static class Blocking
{
    /// <summary>Blocks until the task completes. Unlike <c>Wait</c> and <c>Result</c>, it throws the original exception.</summary>
    public static void Block(this Task task) => task.GetAwaiter().GetResult();

    public static T Block<T>(this Task<T> task) => task.GetAwaiter().GetResult();

    public static T Run<T>(this Lock guard, Func<T> function)
    {
        lock (guard)
        {
            return function();
        }
    }
}
