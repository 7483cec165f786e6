using System.Runtime.Serialization;
using AkkaRaft.Tables;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.StateMachines;

/// <summary>
/// The default values that a cluster's commands, states and rows have left out. It refuses a build that would fill in others. Each leader
/// logs those of its build, and each snapshot has all that are known. The first value of a member counts, so a refused build cannot change
/// it, even if it has led for a moment. Thread-safe.
/// </summary>
internal sealed class StoredDefaults
{
    /// <summary>Follows what a path begins with: <c>command NAME</c>, <c>state VERSION</c>, or the name of a table.</summary>
    private const char Separator = ':';

    private readonly Lock _gate = new();
    private readonly HashSet<(string Name, Type Type)> _roots = [];
    private readonly Dictionary<string, string> _known = [];

    /// <exception cref="SerializationException">The types have too many default values.</exception>
    public StoredDefaults(IStateMachine machine)
    {
        machine = IStateMachineWrapper.Unwrap(machine);
        var classes = (machine as IHasVersions)?.Versions.Classes.ToList() ?? [];
        var tables = classes.Select(logic => logic.Class).Append(machine.GetType()).SelectMany(IDeclaredTable.In).ToList();
        Tables = [.. tables.Select(table => table.Keys.Table).Distinct()];
        _roots.UnionWith(TypeSet.Of(machine.CommandType).ByName.Select(command => ($"command {command.Key}", command.Value)));
        _roots.UnionWith(classes.Select(logic => ($"state {logic.FirstVersion}", logic.StateType)));
        _roots.UnionWith(tables.Select(RootOf));
        OfBuild = DefaultValues.Write(Own());
    }

    /// <summary>The names of the tables in the state machine's static fields.</summary>
    public IReadOnlyList<string> Tables { get; }

    /// <summary>The list for this build's first entry as a leader.</summary>
    public string? OfBuild { get; }

    /// <summary>Returns the list for a snapshot.</summary>
    public string? Capture()
    {
        using var scope = _gate.EnterScope();
        return DefaultValues.Write([.. _known.Select(known => new ListedDefault(known.Key, known.Value)), .. Own()], int.MaxValue);
    }

    /// <summary>Takes the list of a snapshot that is about to be read.</summary>
    /// <exception cref="RaftConfigurationException">This build has another default value.</exception>
    public void RequireOfSnapshot(string? defaults) => Require(defaults, isOfSnapshot: true);

    /// <summary>Takes the list of a leader. Call this in the order of the log.</summary>
    /// <exception cref="RaftConfigurationException">This build has another default value.</exception>
    public void RequireOfLeader(string? defaults) => Require(defaults, isOfSnapshot: false);

    /// <summary>Checks a table that is not a static field of the state machine, at its first use.</summary>
    /// <exception cref="RaftConfigurationException">This build has another default value.</exception>
    public void RequireOf(IDeclaredTable table)
    {
        var root = RootOf(table);
        using var scope = _gate.EnterScope();
        if (!_roots.Contains(root))
        {
            foreach (var (path, value) in _known)
            {
                RequireSame([root], path, value);
            }

            _roots.Add(root);
        }
    }

    private static (string Name, Type Type) RootOf(IDeclaredTable table) => (table.Keys.Table, table.RowType);

    private static void RequireSame(IEnumerable<(string Name, Type Type)> roots, string path, string stored)
    {
        // A migration may have two declarations of one table.
        var own = roots.Where(root => path.StartsWith(root.Name + Separator, StringComparison.Ordinal))
            .Select(root => DefaultValues.At(root.Type, path[(root.Name.Length + 1)..])).ToList();
        if (own is [{ } changed, ..] && own.TrueForAll(each => each is not null && each.Value != stored))
        {
            throw new RaftConfigurationException(
                $"The default value of {changed.Member}",
                changed.Value ?? "gone",
                $"it was {stored} when this cluster stored its data. A value at its default is not stored, so that data would change."
                + $" Put {stored} back, and pass any other value as an argument");
        }
    }

    private void Require(string? defaults, bool isOfSnapshot)
    {
        using var scope = _gate.EnterScope();
        foreach (var (path, value) in defaults is null ? [] : DefaultValues.Read(defaults))
        {
            if (isOfSnapshot || !_known.ContainsKey(path))
            {
                RequireSame(_roots, path, value);
                _known[path] = value;
            }
        }
    }

    private IEnumerable<ListedDefault> Own() =>
        _roots.SelectMany(root => DefaultValues.Of(root.Type).Select(each => each with { Path = $"{root.Name}{Separator}{each.Path}" }));
}
