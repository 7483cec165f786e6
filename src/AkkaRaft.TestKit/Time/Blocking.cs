namespace AkkaRaft.TestKit.Time;

/// <summary>For the synchronous forms of waits. Unlike <c>Wait</c> and <c>Result</c>, these throw the original exception.</summary>
internal static class Blocking
{
    public static void Block(this Task task) => task.GetAwaiter().GetResult();

    public static T Block<T>(this Task<T> task) => task.GetAwaiter().GetResult();
}
