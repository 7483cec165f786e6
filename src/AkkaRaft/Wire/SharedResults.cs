using AkkaRaft.Messages;

namespace AkkaRaft.Wire;

/// <summary>Sends a result once if several answers of a message have it. The later ones name the position of the first.</summary>
internal static class SharedResults
{
    public static void RemoveRepeats(Answers answers, Proto.Answers written)
    {
        var positions = new Dictionary<Payload, int>(ReferenceEqualityComparer.Instance);
        foreach (var (index, answer) in answers.Items.Index())
        {
            if (answer is ResultAnswer { Result: { } result } && !positions.TryAdd(result, index + 1))
            {
                written.Items[index].Result.Payload = null;
                written.Items[index].Result.SameAs = positions[result];
            }
        }
    }

    /// <summary>Gives the answers their shared results back. Returns whether there were any.</summary>
    /// <exception cref="ArgumentException">An answer names no earlier result.</exception>
    public static bool RestoreRepeats(Proto.Answers written, List<Answer> read)
    {
        var hasRepeats = false;
        for (var index = 0; index < read.Count; index++)
        {
            if (written.Items[index].Result is not { SameAs: not 0 and var position })
            {
                continue;
            }

            if (position < 0 || position > index || read[position - 1] is not ResultAnswer first)
            {
                throw new ArgumentException($"answer {index + 1} has the result of answer {position}, which is no earlier result");
            }

            read[index] = (ResultAnswer)read[index] with { Result = first.Result };
            hasRepeats = true;
        }

        return hasRepeats;
    }
}
