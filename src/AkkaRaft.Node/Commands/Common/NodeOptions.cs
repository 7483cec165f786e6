using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using AkkaRaft.Node.Configuration;

namespace AkkaRaft.Node.Commands.Common;

/// <summary>The options that select and override a node's configuration.</summary>
internal sealed class NodeOptions
{
    private const string IdKey = "akka-raft.server-id";
    private const string PortKey = "akka.remote.dot-netty.tcp.port";

    private readonly Option<string> _config = new("--config", "-c") { Description = "The node's HOCON file.", Required = true };
    private readonly Option<string[]> _set = new("--set") { Description = "Override a setting, as key=value; may be repeated." };
    private readonly Shortcut[] _shortcuts =
    [
        new(Parameters.TextOption("--id", $"The server's id; short for --set {IdKey}=ID."), IdKey),
        new(Parameters.NumberOption("--port", $"The port to listen on; short for --set {PortKey}=PORT.", 1, IPEndPoint.MaxPort), PortKey),
    ];

    public NodeOptions AddTo(Command command)
    {
        command.Add(_config.NotEmpty());
        foreach (var (option, key) in _shortcuts)
        {
            command.Add(option);
            command.Refuses(
                result => result.IsGiven(option) && KeysIn(result).Contains(key),
                $"{option.Name} and --set {key}=... cannot be combined: both set the same key.");
        }

        command.Add(_set);
        command.Refuses(result => KeysIn(result).Contains(""), "--set expects key=value, like --set akka-raft.cluster-id=shop.");
        return this;
    }

    public NodeConfiguration Read(ParseResult parsed)
    {
        var given = _shortcuts.SelectMany(each => ValuesOf(each.Option, parsed.CommandResult), (each, value) => $"{each.Key}={value}");
        return NodeConfiguration.Load(parsed.GetRequiredValue(_config), given.Concat(ValuesOf(_set, parsed.CommandResult)));
    }

    private static IEnumerable<string> ValuesOf(Option option, CommandResult result) =>
        result.GetResult(option)?.Tokens.Select(token => token.Value) ?? [];

    /// <summary>Returns the keys passed with <c>--set</c>. A malformed setting yields an empty key.</summary>
    private IEnumerable<string> KeysIn(CommandResult result) =>
        ValuesOf(_set, result).Select(setting => setting.Split('=', 2) is [var key, _] ? key.Trim() : "");

    /// <summary>An option that stands for <c>--set</c> with a fixed key.</summary>
    private sealed record Shortcut(Option Option, string Key);
}
