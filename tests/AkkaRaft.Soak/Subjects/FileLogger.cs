using Microsoft.Extensions.Logging;

namespace AkkaRaft.Soak.Subjects;

/// <summary>Writes the application's log to a file, with the times of the run.</summary>
internal sealed class FileLogger(string file, RunLog log) : ILoggerProvider, ILogger
{
    private readonly Lock _lock = new();

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        lock (_lock)
        {
            File.AppendAllLines(file, [$"{RunLog.Format(log.Now)} {logLevel} {formatter(state, exception)} {exception?.Message}"]);
        }
    }

    public void Dispose()
    {
    }
}
