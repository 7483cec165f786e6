using Akka.Actor;
using AkkaRaft.Messages;
using AkkaRaft.Settings;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// Writes the commands of <c>akkaraft</c> that messages advise, with all options that they need to reach their servers. No other code
/// spells out a command. Certificates and passwords belong to the operator, so the program takes them from its environment.
/// </summary>
/// <param name="Options">The options that follow each command, with a space before each.</param>
internal sealed record OperatorCommands(string Options)
{
    /// <summary>The name of the program's actor systems, which a contact may leave out.</summary>
    public const string ProgramSystem = "akkaraft";

    /// <summary>The name of the actor system that the program starts for one command.</summary>
    public const string CommandSystem = $"{ProgramSystem}-client";

    private const string Opening = $"`{ProgramSystem} ";
    private const string ContactOption = " --contact ";

    /// <summary>
    /// The longest advice that is kept whole. Even with the longest names and three contacts, a sentence that advises a command is shorter.
    /// </summary>
    private const int MaxAdviceLength = 1500;

    /// <summary>The least that is kept of a text's beginning, before its advice. It is enough to recognize the problem.</summary>
    private const int MinKeptLength = 120;

    /// <summary>The commands for a server that the program cannot reach, because its actor system has no remoting.</summary>
    public static readonly OperatorCommands Unaddressed = new("");

    /// <summary>The command that shows the whole region, if these commands are for one of its groups; otherwise null.</summary>
    public string? RegionOverview { get; private init; }

    /// <summary>The commands for all groups of the region, if these are for one of its groups; otherwise null.</summary>
    public OperatorCommands? ForAllGroups { get; private init; }

    /// <summary>Returns the commands for servers at these actor paths, or for a region on the nodes at these addresses.</summary>
    public static OperatorCommands At(params IEnumerable<string> contacts)
    {
        var remote = contacts.Select(ContactOf).OfType<string>().ToList();
        return remote.Count == 0 ? Unaddressed : new OperatorCommands(ContactOption + string.Join(' ', remote));
    }

    /// <summary>Returns what the texts of several servers have in common, although each advises its own address.</summary>
    public static string WithoutContacts(string text) => text.Split(ContactOption)[0];

    /// <summary>Cuts a text to about a length. The sentences with its first commands stay whole, so the cut comes before them.</summary>
    public static string Shortened(string text, int maxLength)
    {
        if (text.Length <= maxLength)
        {
            return text;
        }

        var first = text.IndexOf(Opening, StringComparison.Ordinal);
        var start = first < 0 ? 0 : SentenceAround(text, first);
        var advice = first < 0 ? "" : WholeCommandsIn(text[start..], maxLength);
        if (advice.Length == 0)
        {
            return StoredText.Cut(text, maxLength);
        }

        var room = Math.Max(MinKeptLength, maxLength - advice.Length);
        return start <= room ? text[..start] + advice : $"{StoredText.Cut(text, room)}... {advice}";
    }

    /// <summary>Turns the commands for a region's nodes into those for one of its groups.</summary>
    public OperatorCommands ForGroup(string region, int group) =>
        new($" --region {region} --group {(group == RegionGroup.Placement ? "placement" : group)}{Options}")
        {
            RegionOverview = OverviewOf(region),
            ForAllGroups = new($" --region {region}{Options}"),
        };

    public string OverviewOf(string region) => Quote($"groups {region}");

    /// <summary>Returns the whole command in backticks, so that nobody takes a final period for a part of it.</summary>
    public string Quote(string command) => $"{Opening}{command}{Options}`";

    /// <summary>Like <see cref="Quote(string)"/>, for arguments that begin with a user's name, which may look like an option.</summary>
    public string Quote(string command, string arguments) =>
        arguments.StartsWith('-') ? $"{Opening}{command}{Options} -- {arguments}`" : Quote($"{command} {arguments}");

    /// <summary>
    /// Returns the shortest contact that needs no other option. A path selects a state machine even if its host has several.
    /// </summary>
    private static string? ContactOf(string contact)
    {
        if (!ActorPath.TryParse(contact, out var path) || path.Address is not { HasGlobalScope: true } address)
        {
            return null;
        }

        var actor = path.ToStringWithoutAddress().TrimEnd('/');
        var isPlain = address.Protocol == "akka.tcp";
        if (isPlain && address.System == ProgramSystem && (actor.Length == 0 || actor == NamedSettings.PathOf(null)))
        {
            return $"{address.Host}:{address.Port}";
        }

        return isPlain && actor.Length == 0 ? $"{address.System}@{address.Host}:{address.Port}" : $"{address}{actor}";
    }

    private static int SentenceAround(string text, int position) =>
        text.LastIndexOf(". ", position, StringComparison.Ordinal) is >= 0 and var end ? end + ". ".Length : 0;

    /// <summary>Returns the text up to the end of its first command, and of the later ones that fit.</summary>
    private static string WholeCommandsIn(string text, int maxLength)
    {
        var kept = 0;
        while (text.IndexOf(Opening, kept, StringComparison.Ordinal) is >= 0 and var next)
        {
            var end = text.IndexOf('`', next + 1) + 1;
            if (end == 0 || end > (kept == 0 ? MaxAdviceLength : maxLength))
            {
                break;
            }

            kept = end;
        }

        return text[..kept];
    }
}
