using AkkaRaft.Node.Observer;

namespace AkkaRaft.Node.Dashboard;

/// <summary>The list "What happened". The dashboard keeps it, so that each page has the same lines and times. Not thread-safe.</summary>
internal sealed class Chronicle(OpenPages pages)
{
    public const int MaxLines = 200;

    private readonly OrderedDictionary<long, PageEvent> _lines = [];
    private long _lastId;

    /// <summary>The lines, oldest first.</summary>
    public IEnumerable<PageEvent> Lines => _lines.Values;

    public long NewId() => ++_lastId;

    public void Add(string text, bool isError = false) => Write(NewId(), text, isError, outcome: null);

    /// <summary>Writes the line of a proposal. It replaces the earlier one, so that a proposal never shows two outcomes.</summary>
    public void Replace(long id, Outcome outcome, string text) => Write(id, text, outcome is Outcome.Rejected or Outcome.Lost, outcome);

    private void Write(long id, string text, bool isError, Outcome? outcome)
    {
        var line = PageEvent.Of("happened", new { id, at = DateTimeOffset.UtcNow, text, isError, outcome });
        _lines.Remove(id);
        _lines.Add(id, line);
        if (_lines.Count > MaxLines)
        {
            _lines.RemoveAt(0);
        }

        pages.Publish(line);
    }
}
