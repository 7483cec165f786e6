using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Scripts;

/// <summary>The commands that set the stage: settings, servers and what is on their disks.</summary>
internal static class ScriptSettings
{
    /// <summary>The properties of <see cref="ProtocolOptions"/>, as scripts write them: PreVote is pre-vote.</summary>
    private static readonly Dictionary<string, PropertyInfo> Options = typeof(ProtocolOptions)
        .GetProperties(BindingFlags.Public | BindingFlags.Instance)
        .Where(property => property.CanWrite)
        .ToDictionary(property => Regex.Replace(property.Name, "(?<!^)([A-Z])", "-$1").ToLowerInvariant());

    public static void SetOptions(ScriptLine line, ScriptRun run)
    {
        var server = line.OptionalServer();
        var options = server is { } one ? run.OptionsOf(one) : run.Options;
        do
        {
            options = With(line, options);
        }
        while (line.HasMore);
        if (server is { } id)
        {
            run.SetOptionsOf(id, options);
        }
        else
        {
            run.Options = options;
        }
    }

    public static void Servers(ScriptLine line, ScriptRun run)
    {
        var count = (int)line.Number(line.Word("a number of servers"));
        if (count is < 1 or > 9 || run.Servers.Any())
        {
            throw line.Error(run.Servers.Any() ? "there are servers already; 'join' adds one" : "there are 1 to 9 servers");
        }

        var logs = Members(count).Voters.ToDictionary(id => id.Value, _ => Array.Empty<long>());
        long? term = line.Value("term") is { } given ? line.Number(given) : null;
        var hasLogs = line.HasMore;
        while (line.HasMore)
        {
            var (key, value) = line.Setting();
            if (!logs.ContainsKey(key))
            {
                throw line.Error($"there is no {key} among {count} servers");
            }

            logs[key] = line.Terms(value);
        }

        foreach (var id in Members(count).Voters)
        {
            var log = logs[id.Value];
            run.Cluster.Add(new ScriptedNode(id, Disk(Members(count), term ?? log.LastOrDefault(), vote: null, log)));
        }

        run.Output.IsQuiet = true;
        Members(count).Voters.ToList().ForEach(run.Start);
        if (hasLogs)
        {
            ScriptReports.Logs(run, [.. run.Servers]);
        }
    }

    /// <summary>A server with an empty disk, which waits to be added.</summary>
    public static void Join(ScriptLine line, ScriptRun run)
    {
        var id = line.Server();
        if (run.Has(id))
        {
            throw line.Error($"there is an {id} already; 'restart {id}' starts it again");
        }

        run.Cluster.Add(new ScriptedNode(id, new PersistentState()));
        run.Start(id);
    }

    /// <summary>A server loses its disk, and comes back with an empty one.</summary>
    public static void Wipe(ScriptLine line, ScriptRun run)
    {
        var id = line.Server();
        if (!run.Has(id))
        {
            throw line.Error($"there is no {id} that could lose its disk");
        }

        run.Crash(id);
        run.Cluster.Add(new ScriptedNode(id, new PersistentState()) { Incarnation = run.IncarnationOf(id) + 1 });
        run.Start(id);
    }

    private static ProtocolOptions With(ScriptLine line, ProtocolOptions options)
    {
        var (key, value) = line.Setting();
        if (!Options.TryGetValue(key, out var property))
        {
            throw line.Error($"there is no option '{key}'; the options are {string.Join(", ", Options.Keys)}");
        }

        var changed = options with { };
        property.SetValue(changed, ValueOf(line, value, property.PropertyType));
        return changed;
    }

    private static object ValueOf(ScriptLine line, string value, Type type)
    {
        if (type == typeof(bool))
        {
            return value is "on" or "off" ? value == "on" : throw line.Error($"'{value}' is neither on nor off");
        }

        if (type == typeof(TimeSpan))
        {
            return line.Time(value);
        }

        return double.TryParse(value, CultureInfo.InvariantCulture, out var number)
            ? Convert.ChangeType(number, type, CultureInfo.InvariantCulture)
            : throw line.Error($"'{value}' is no number");
    }
}
