namespace AkkaRaft.Testing;

/// <summary>
/// A row of <see cref="AkkaSettings"/>. <see cref="Node"/>, <see cref="Host"/> and <see cref="Spec"/> are null where a command commits.
/// Otherwise they are the key that the refusal names.
/// </summary>
/// <param name="Name">The name of the test case.</param>
/// <param name="Hocon">The settings. JOURNAL stands for the section of the server's journal, and PORT for its port.</param>
public sealed record AkkaSetting(string Name, string Hocon)
{
    public string? Node { get; init; }

    public string? Host { get; init; }

    public string? Spec { get; init; }

    /// <summary>Fills in what differs between a node, a host and a spec.</summary>
    public AkkaSetting For(string journal, int port) => new(Name, Hocon.Replace("JOURNAL", journal).Replace("PORT", $"{port}"))
    {
        Node = Node?.Replace("JOURNAL", journal),
        Host = Host?.Replace("JOURNAL", journal),
        Spec = Spec?.Replace("JOURNAL", journal),
    };
}
