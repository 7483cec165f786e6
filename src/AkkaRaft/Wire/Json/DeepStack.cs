using System.Runtime.ExceptionServices;

namespace AkkaRaft.Wire.Json;

/// <summary>Runs recursive work on a state in a thread with a large stack. A stack overflow would end the process.</summary>
internal static class DeepStack
{
    /// <summary>The deepest nesting of objects and collections in a state. It also ends the recursion in a cycle.</summary>
    public const int MaxDepth = 50_000;

    /// <summary>About 10 kB for each level. This is address space: only the part that is used takes memory.</summary>
    private const int StackBytes = 512 * 1024 * 1024;

    [ThreadStatic]
    private static bool _isDeep;

    public static T Run<T>(Func<T> work)
    {
        T result = default!;
        Run(() => { result = work(); });
        return result;
    }

    public static void Run(Action work)
    {
        // Work on the states of many entities needs only one thread for all of them.
        if (_isDeep)
        {
            work();
            return;
        }

        ExceptionDispatchInfo? failure = null;
        var thread = new Thread(RunAndKeepFailure, StackBytes) { IsBackground = true, Name = "state" };
        thread.Start();
        thread.Join();
        failure?.Throw();

        void RunAndKeepFailure()
        {
            try
            {
                _isDeep = true;
                work();
            }
            catch (Exception cause)
            {
                failure = ExceptionDispatchInfo.Capture(cause);
            }
        }
    }
}
