using System.Text;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Tests.Harness;

namespace AkkaRaft.Core.Tests.Scripts;

/// <summary>Formats effects as <see cref="EffectText"/> does, and adds what that omits: members, rejection reasons and state.</summary>
internal static class ScriptText
{
    /// <summary>The line for an effect, or null if it is not printed: the script controls the timers, and their times are random.</summary>
    public static string? Of(RaftEffect effect, ScriptedNode server)
    {
        if (effect is SetTimer)
        {
            return null;
        }

        var text = EffectText.Of(effect);
        return effect switch
        {
            Persist persist => text + MembersIn(persist) + (server.DiskIsStalled ? " (not durable yet)" : ""),
            Reply { Failure: Rejection { Detail: { } detail } } => $"{text} ({detail})",
            Serve => $"{text}: {StateOf(server)}",
            _ => text,
        };
    }

    /// <summary>Whether an effect is printed even in quiet mode: a role change, or a reply to a client.</summary>
    public static bool Matters(RaftEffect effect, RaftRole former) =>
        effect is Serve or Reply or Done or Forward || (effect is RoleChanged changed && changed.Role != former);

    public static string Of(LogEntry entry) => $"{entry.Index}/{entry.Term} {PayloadOf(entry)}";

    /// <summary>The commands that a server's state machine has applied.</summary>
    public static string StateOf(ScriptedNode server)
    {
        var commands = server.Applied.Select(entry => entry.Payload).OfType<Command>().Select(TextOf).ToList();
        return commands.Count == 0 ? "nothing" : string.Join(" ", commands);
    }

    private static string TextOf(Command command) => Encoding.UTF8.GetString(command.Data.Span);

    private static string PayloadOf(LogEntry entry) => entry.Payload switch
    {
        NoOp => "no-op",
        Command command => TextOf(command),
        ConfigurationChange change => change.Configuration.ToString(),
        _ => throw new ArgumentException(entry.ToString()),
    };

    private static string MembersIn(Persist persist) => string.Concat(
        persist.Events.OfType<EntriesAppended>()
            .SelectMany(appended => appended.Entries)
            .Where(entry => entry.Payload is ConfigurationChange)
            .Select(entry => $"; {Of(entry)}"));
}
