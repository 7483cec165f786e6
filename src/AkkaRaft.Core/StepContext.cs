namespace AkkaRaft.Core;

/// <summary>The time and the effects of the current step.</summary>
internal sealed class StepContext
{
    private List<RaftEffect> _effects = [];

    public TimeSpan Now { get; private set; }

    public void Begin(TimeSpan now) => Now = now > Now ? now : Now;

    public void Emit(RaftEffect effect) => _effects.Add(effect);

    public void EmitFirst(RaftEffect effect) => _effects.Insert(0, effect);

    public IReadOnlyList<RaftEffect> Drain()
    {
        if (_effects.Count == 0)
        {
            return [];
        }

        var effects = _effects;
        _effects = [];
        return effects;
    }
}
