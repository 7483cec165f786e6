using System.Runtime.CompilerServices;
using System.Text;

namespace AkkaRaft.Core.Engine;

/// <summary>Builds an invariant's error message, but only if the invariant is violated.</summary>
[InterpolatedStringHandler]
internal readonly ref struct InvariantFacts
{
    private readonly StringBuilder? _text;

    public InvariantFacts(int literalLength, int formattedCount, bool condition, out bool isWanted)
    {
        isWanted = !condition;
        _text = isWanted ? new StringBuilder(literalLength + (formattedCount * 8)) : null;
    }

    public void AppendLiteral(string literal) => _text?.Append(literal);

    public void AppendFormatted<T>(T value) => _text?.Append(value);

    public override string ToString() => _text?.ToString() ?? "";
}
