using System.Collections.Concurrent;

namespace AkkaRaft.Soak.Load;

/// <summary>All registers of a run. A few are open at a time, so that clients contend for them. Thread-safe.</summary>
internal sealed class Registers
{
    private const int OpenAtOnce = 10;

    private readonly ConcurrentDictionary<string, Register> _all = new();
    private readonly ConcurrentDictionary<string, Register> _unchecked = new();
    private readonly ConcurrentDictionary<(Outcome Outcome, string Reason), long> _outcomes = new();
    private readonly Register?[] _open = new Register?[OpenAtOnce];
    private readonly Lock _lock = new();

    public int Count => _all.Count;

    public IReadOnlyList<Register> All => [.. _all.Values.OrderBy(register => register.Key, StringComparer.Ordinal)];

    /// <summary>How many requests had each outcome, by reason.</summary>
    public IReadOnlyDictionary<(Outcome Outcome, string Reason), long> Outcomes => _outcomes;

    /// <summary>Returns a register that has admitted one request.</summary>
    public Register Enter(Random random)
    {
        var place = random.Next(OpenAtOnce);
        lock (_lock)
        {
            while (_open[place]?.TryEnter() != true)
            {
                var register = new Register($"r{_all.Count:0000000}");
                _all[register.Key] = register;
                _unchecked[register.Key] = register;
                _open[place] = register;
            }

            return _open[place]!;
        }
    }

    public void Leave(Register register, Reply reply)
    {
        register.Leave(reply.Outcome);
        _outcomes.AddOrUpdate((reply.Outcome, reply.Reason), 1, (_, count) => count + 1);
    }

    /// <summary>Records a change from the subscriber.</summary>
    public void Published(string key, Content after)
    {
        var register = _all.GetValueOrDefault(key) ?? throw new SoakFailure($"The subscriber got '{key}', which nobody has written.");
        register.Published(after);
    }

    /// <summary>Checks the registers that have closed since the last call, so that a long run fails early.</summary>
    public void CheckClosed()
    {
        foreach (var register in _unchecked.Values.Where(register => register.IsFinished))
        {
            register.CheckHistory();
            register.CheckPublished();
            _unchecked.TryRemove(register.Key, out _);
        }
    }

    public void CheckAll()
    {
        foreach (var register in All)
        {
            register.CheckHistory();
        }
    }

    public string? FirstUnpublished() => All.Select(register => register.FirstUnpublished()).FirstOrDefault(missing => missing is not null);

    public void CheckPublished()
    {
        foreach (var register in All)
        {
            register.CheckPublished();
        }
    }
}
