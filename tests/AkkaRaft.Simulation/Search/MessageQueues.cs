namespace AkkaRaft.Simulation;

/// <summary>Immutable queues of message numbers. Equal queues have the same number.</summary>
internal sealed class MessageQueues
{
    public const int Empty = 0;

    private readonly Dictionary<(int Queue, int Message), int> _appended = [];
    private readonly List<(int Head, int Tail)> _queues = [default];

    public int Head(int queue) => _queues[queue].Head;

    public int Tail(int queue) => _queues[queue].Tail;

    public int Append(int queue, int message)
    {
        if (!_appended.TryGetValue((queue, message), out var longer))
        {
            _queues.Add(queue == Empty ? (message, Empty) : (Head(queue), Append(Tail(queue), message)));
            longer = _queues.Count - 1;
            _appended.Add((queue, message), longer);
        }

        return longer;
    }
}
