using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Akka.Dispatch;

namespace AkkaRaft.TestKit.Time;

/// <summary>The mailboxes and tasks of a spec that are ready to run. The seed decides which of them is next. Thread-safe.</summary>
internal sealed class SeededQueue
{
    private readonly Lock _lock = new();

    /// <summary>
    /// The work that is ready, sorted by age and not by arrival. Akka notifies children and watchers in the order of their hash codes,
    /// which differs from process to process.
    /// </summary>
    private readonly SortedList<long, IRunnable> _ready = [];
    private readonly ConditionalWeakTable<IRunnable, StrongBox<long>> _ages = [];
    private Random _random = new(0);
    private long _seen;

    /// <summary>Returns random numbers for one purpose. <see cref="Random"/> alone gives related numbers for neighboring seeds.</summary>
    public static Random RandomOf(int seed, string purpose) =>
        new(BitConverter.ToInt32(SHA256.HashData(Encoding.UTF8.GetBytes($"{purpose} {seed}"))));

    public void Seed(int seed) => _lock.Run(() => _random = RandomOf(seed, "order"));

    /// <summary>Adds work that is not in the queue yet.</summary>
    public void Add(IRunnable work)
    {
        lock (_lock)
        {
            if (!_ages.TryGetValue(work, out var age))
            {
                _seen++;
                age = new StrongBox<long>(_seen);
                _ages.Add(work, age);
            }

            _ready.Add(age.Value, work);
        }
    }

    /// <summary>Takes the next work at random, or returns null if nothing is ready.</summary>
    public IRunnable? Take()
    {
        lock (_lock)
        {
            if (_ready.Count == 0)
            {
                return null;
            }

            var index = _ready.Count == 1 ? 0 : _random.Next(_ready.Count);
            var work = _ready.GetValueAtIndex(index);
            _ready.RemoveAt(index);
            return work;
        }
    }
}
