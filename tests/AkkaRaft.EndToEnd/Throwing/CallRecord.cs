using Microsoft.Win32.SafeHandles;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>
/// A file with the outcomes of one caller's commands of one type. Each command has one byte, at the offset of its number. There is no
/// buffer that a kill could lose, and the next process continues with the next number.
/// </summary>
internal sealed class CallRecord(string path) : IDisposable
{
    private readonly SafeFileHandle _file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);

    public static string NameOf<TCommand>(int caller) => $"caller{caller}.{typeof(TCommand).Name}";

    public static CallOutcome[] Read<TCommand>(string folder, int caller)
    {
        var path = Path.Combine(folder, NameOf<TCommand>(caller));
        return File.Exists(path) ? [.. File.ReadAllBytes(path).Select(outcome => (CallOutcome)outcome)] : [];
    }

    /// <summary>Notes that a command is about to be sent, and returns its number.</summary>
    public int Begin()
    {
        var number = (int)RandomAccess.GetLength(_file);
        Note(number, CallOutcome.Unanswered);
        return number;
    }

    public void Note(int number, CallOutcome outcome) => RandomAccess.Write(_file, [(byte)outcome], number);

    public void Dispose() => _file.Dispose();
}

/// <summary>What a caller was told. The values are characters, so that people can read the files.</summary>
internal enum CallOutcome
{
    /// <summary>The host ended first.</summary>
    Unanswered = '?',
    Acknowledged = 'a',
    Failed = 'f',
    Rejected = 'r',
    Indeterminate = 'i',
}
