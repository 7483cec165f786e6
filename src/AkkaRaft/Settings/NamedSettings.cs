using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>
/// Derives the settings of a named state machine. Its section overrides <c>akka-raft</c>, and it inherits everything else except for
/// what two servers cannot share: the cluster id, the journal, the directories and the actor's path.
/// </summary>
internal static class NamedSettings
{
    public const string Sections = "akka-raft.state-machines";
    public const string DefaultActorName = "raft";

    /// <summary>The longest name. It is half of a cluster id, which has at most 64 characters and ends with the name.</summary>
    private const int MaxLength = 32;

    private static readonly string[] NotInherited = ["data-directory", "journal-plugin-id", "snapshot-directory", "disk-directory"];

    public static string SectionOf(string? name) => name is null ? "akka-raft" : $"{Sections}.{name}";

    /// <summary>
    /// Returns the key under which a host notes the name of a state machine that other packages must find, such as the store for leases.
    /// </summary>
    public static string NameKeyOf(Type stateMachine) => $"akka-raft-hosted.{stateMachine.Name}";

    public static string ActorNameOf(string? name) => name is null ? DefaultActorName : $"{DefaultActorName}-{name}";

    public static string PathOf(string? name) => $"/user/{ActorNameOf(name)}";

    /// <summary>
    /// Returns why a state machine cannot have this name, or null. A name becomes a part of an actor's path, of a HOCON key and of a
    /// cluster id.
    /// </summary>
    public static string? WhyInvalid(string name)
    {
        var hasValidCharacters = name.All(letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-');
        return name.Length is > 0 and <= MaxLength && char.IsAsciiLetterLower(name[0]) && hasValidCharacters
            ? null
            : $"'{name}' cannot name a state machine. Use up to {MaxLength} lower-case letters, digits and '-', and begin with a letter.";
    }

    public static void CheckName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (WhyInvalid(name) is { } why)
        {
            throw new ArgumentException(why, nameof(name));
        }
    }

    /// <summary>Returns a configuration whose <c>akka-raft</c> is that of the named state machine.</summary>
    public static Config Of(Config config, string name)
    {
        var section = SectionOf(name);
        var reader = SettingsReader.WithDefaults(config);
        var derived = new HoconLines();
        foreach (var key in NotInherited)
        {
            derived.Add($"akka-raft.{key}", OwnText(key) ?? "");
        }

        derived.Add("akka-raft.cluster-id", OwnText("cluster-id") ?? IdAfter("cluster-id"));
        derived.Add("akka-raft.client.cluster-id", OwnText("client.cluster-id") ?? IdAfter("client.cluster-id"));

        // Copy the members as a list, because HOCON would merge two objects into one.
        var hasOwnMembers = config.HasPath($"{section}.members");
        var members = reader.Members(hasOwnMembers ? $"{section}.members" : "akka-raft.members");
        derived.Add("akka-raft.members", members.Select(member => member with { Address = WithPath(member.Address, name) }));

        return derived.ToConfig().WithFallback(OwnOf(config, name)).WithFallback(config);

        string? OwnText(string key) => config.HasPath($"{section}.{key}") ? reader.Text($"{section}.{key}") : null;

        string IdAfter(string key) => reader.Text($"akka-raft.{key}") is { Length: > 0 } id ? $"{id}-{name}" : "";
    }

    /// <summary>Returns only the section of a named state machine or a region, as <c>akka-raft</c>.</summary>
    public static Config OwnOf(Config config, string name) =>
        config.HasPath(SectionOf(name)) ? config.GetValue(SectionOf(name)).AtKey("akka-raft") : Config.Empty;

    /// <summary>
    /// Completes the address of an actor system with the path of a named state machine. Other addresses stay as they are.
    /// </summary>
    public static string WithPath(string address, string? name)
    {
        var isOfSystem = address.Contains("://", StringComparison.Ordinal) && !address.Contains("/user/", StringComparison.Ordinal);
        return name is not null && isOfSystem ? address.TrimEnd('/') + PathOf(name) : address;
    }
}
