namespace AkkaRaft.Wire.Json;

/// <summary>The place of a value in a state, such as <c>Shop.Orders[7].Lines</c>. Its text is built only for a report.</summary>
internal sealed class MemberPath(MemberPath? parent, object? step, bool isItem)
{
    private const int MaxShownSteps = 16;
    private const int MaxKeyLength = 40;

    public int Depth { get; } = (parent?.Depth ?? 0) + 1;

    private MemberPath? Parent => parent;

    public MemberPath Member(string name) => new(this, name, isItem: false);

    public MemberPath Item(object? key) => new(this, key, isItem: true);

    public override string ToString()
    {
        var steps = new List<MemberPath>();
        for (var place = this; place is not null; place = place.Parent)
        {
            steps.Add(place);
        }

        steps.Reverse();
        var shown = string.Concat(steps.Take(MaxShownSteps).Select(place => place.StepText()));
        return steps.Count > MaxShownSteps ? $"{shown}…" : shown;
    }

    private string StepText()
    {
        var text = FormattableString.Invariant($"{step}");
        if (!isItem)
        {
            return parent is null ? text : $".{text}";
        }

        return text.Length > MaxKeyLength ? $"[{text[..MaxKeyLength]}…]" : $"[{text}]";
    }
}
