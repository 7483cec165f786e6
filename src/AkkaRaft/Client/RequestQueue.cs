namespace AkkaRaft.Client;

internal sealed class RequestQueue
{
    private readonly Queue<Request> _waiting = new();
    private readonly Dictionary<long, Request> _sent = [];

    public IReadOnlyCollection<Request> Waiting => _waiting;

    public IReadOnlyCollection<Request> Sent => _sent.Values;

    public int Count => _waiting.Count + _sent.Count;

    public void Enqueue(Request request) => _waiting.Enqueue(request);

    public bool TryDequeue(out Request request) => _waiting.TryDequeue(out request!);

    /// <summary>Visits each waiting request once, and keeps those for which the callback returns true.</summary>
    public void Pass(Func<Request, bool> waitsOn)
    {
        for (var left = _waiting.Count; left > 0; left--)
        {
            var request = _waiting.Dequeue();
            if (waitsOn(request))
            {
                _waiting.Enqueue(request);
            }
        }
    }

    public void AddSent(Request request) => _sent.Add(request.Id, request);

    public Request? FindSent(long id) => _sent.GetValueOrDefault(id);

    public Request? RemoveSent(long id) => _sent.Remove(id, out var request) ? request : null;
}
