using System.Runtime.InteropServices;
using System.Text;

namespace AkkaRaft.Node.Terminal;

/// <summary>
/// Writes to standard output or standard error on its own thread, and drops text if too much is waiting. A write to a full pipe blocks,
/// and the console holds one lock for all threads meanwhile. A log collector that stops reading would then keep the node from starting,
/// and from stopping, which waits for Akka's logger.
/// </summary>
internal sealed class QueuedOutput : TextWriter
{
    private const int MaxWaitingCharacters = 1024 * 1024;
    private const int Interrupted = 4;
    private const int StandardOutput = 1;
    private const int StandardError = 2;

    /// <summary>How long the process waits for the last lines before it exits.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly int WouldBlock = OperatingSystem.IsLinux() ? 11 : 35;

    private readonly int _descriptor;
    private readonly TextWriter _original;
    private readonly Action<TextWriter> _install;
    private readonly Thread _thread;

    /// <summary>The text that is waiting. It is also the lock for all mutable fields.</summary>
    private readonly StringBuilder _waiting = new();
    private long _dropped;
    private bool _isClosed;

    public QueuedOutput(int descriptor, TextWriter original, Action<TextWriter> install)
    {
        _descriptor = descriptor;
        _original = original;
        _install = install;
        _thread = new Thread(Drain) { IsBackground = true, Name = "output" };
        _thread.Start();
        install(this);
    }

    public override Encoding Encoding => Encoding.UTF8;

    /// <summary>Queues standard output until disposed. A terminal is left alone, because its colors bypass the writer.</summary>
    public static IDisposable? ForOutput() => Console.IsOutputRedirected && !OperatingSystem.IsWindows()
        ? new QueuedOutput(StandardOutput, Console.Out, Console.SetOut)
        : null;

    public static IDisposable? ForErrors() => Console.IsErrorRedirected && !OperatingSystem.IsWindows()
        ? new QueuedOutput(StandardError, Console.Error, Console.SetError)
        : null;

    public override void Write(char value) => Write(value.ToString());

    public override void Write(char[] buffer, int index, int count) => Write(new string(buffer, index, count));

    public override void WriteLine(string? value) => Write(value + NewLine);

    public override void Write(string? value)
    {
        lock (_waiting)
        {
            if (_waiting.Length >= MaxWaitingCharacters)
            {
                _dropped += value.AsSpan().Count('\n');
                return;
            }

            _waiting.Append(value);
            Monitor.Pulse(_waiting);
        }
    }

    protected override void Dispose(bool disposing)
    {
        lock (_waiting)
        {
            _isClosed = true;
            Monitor.Pulse(_waiting);
        }

        // If the pipe is still full, stay in place, so that a late line cannot block the exit.
        if (_thread.Join(Timeout))
        {
            _install(_original);
        }

        base.Dispose(disposing);
    }

    private void Drain()
    {
        while (Take() is { } text)
        {
            WriteAll(Encoding.GetBytes(text));
        }
    }

    /// <summary>Waits for text. Returns null once the writer is closed and empty.</summary>
    private string? Take()
    {
        lock (_waiting)
        {
            while (_waiting.Length == 0 && !_isClosed)
            {
                Monitor.Wait(_waiting);
            }

            var note = _dropped > 0 ? $"akkaraft: dropped {_dropped} lines, because nothing read this output.{NewLine}" : "";
            var text = _waiting + note;
            _waiting.Clear();
            _dropped = 0;
            return text.Length > 0 ? text : null;
        }
    }

    /// <summary>
    /// Writes to the file descriptor. That bypasses the console's stream, which would hold the lock of <see cref="Console.Out"/> while it
    /// blocks.
    /// </summary>
    private void WriteAll(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var written = WriteTo(_descriptor, ref MemoryMarshal.GetReference(bytes), bytes.Length);
            var error = Marshal.GetLastPInvokeError();
            if (written >= 0)
            {
                bytes = bytes[(int)written..];
            }
            else if (error == WouldBlock)
            {
                Thread.Sleep(TimeSpan.FromMilliseconds(10));
            }
            else if (error != Interrupted)
            {
                // The reader is gone or the disk is full, and there is no other place to report that.
                return;
            }
        }
    }

    [DllImport("libc", EntryPoint = "write", SetLastError = true)]
    private static extern nint WriteTo(int descriptor, ref byte bytes, nint count);
}
