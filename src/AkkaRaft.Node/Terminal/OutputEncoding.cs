using System.Text;

namespace AkkaRaft.Node.Terminal;

/// <summary>Keeps all characters in the output. By default, .NET prints <c>?</c> for those that the code page lacks.</summary>
internal static class OutputEncoding
{
    /// <summary>The encoding of output that goes to a file or a pipe.</summary>
    public static Encoding Redirected { get; } = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);

    /// <summary>Sets the encoding of the console and of redirected output. Call this before anything is printed.</summary>
    public static void Set()
    {
        // With UTF-16, .NET writes characters to a Windows console. UTF-8 would change its code page, even after this program has ended.
        if (OperatingSystem.IsWindows())
        {
            Console.OutputEncoding = Encoding.Unicode;
        }

        if (Console.IsOutputRedirected)
        {
            Console.SetOut(WriterTo(Console.OpenStandardOutput()));
        }

        if (Console.IsErrorRedirected)
        {
            Console.SetError(WriterTo(Console.OpenStandardError()));
        }
    }

    private static StreamWriter WriterTo(Stream stream) => new(stream, Redirected) { AutoFlush = true };
}
