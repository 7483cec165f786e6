namespace AkkaRaft.Transport;

/// <summary>A port of this process, and who can get in there.</summary>
/// <param name="Name">What it serves, such as "the etcd API".</param>
/// <param name="Address">The host and the port that it is bound to.</param>
/// <param name="Audience">Who can get in, in words.</param>
internal sealed record Listener(string Name, string Address, string Audience)
{
    public const string ThisMachine = "anyone on this machine";
    public const string Anyone = "anyone who can reach it";
    public const string Certified = "callers with a trusted certificate";
    public const string AllMembers = $"{Certified}, each as a member, because no CA for clients is set";
    public const string ByRole = $"{Certified}, as members or as clients";

    /// <summary>How to secure the listener, if it gives data to unauthenticated callers on other machines; otherwise null.</summary>
    public string? Remedy { get; init; }

    /// <summary>Whether the store's authentication is enough to close the listener.</summary>
    public bool UsersCloseIt { get; init; }
}

/// <summary>A service of a host that has ports of its own.</summary>
internal interface IHasListeners
{
    IReadOnlyList<Listener> Listeners { get; }
}
