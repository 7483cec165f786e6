using System.CommandLine;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Commands.Import;

/// <summary>The command <c>import</c>, which copies a running etcd into an empty cluster.</summary>
internal static class ImportCommand
{
    public static Command Create()
    {
        var options = new SourceOptions();
        return ClientCall.Define(
            "import",
            "Copies the keys and leases of a running etcd into an empty cluster. Keys keep their revisions.",
            [.. options.All],
            call => RunAsync(call, options));
    }

    private static void Print(ClientCall call, ImportSummary summary, IReadOnlyList<EtcdUser> users, IReadOnlyList<EtcdRole> roles)
    {
        var (keys, leases, sourceRevision, latestSourceRevision, revision) = summary;
        List<string> lines =
            [$"Imported and verified {keys} keys and {leases} leases of revision {sourceRevision}. The store is at revision {revision}."];
        if (latestSourceRevision > sourceRevision)
        {
            lines.Add($"Warning: etcd has moved on to revision {latestSourceRevision} meanwhile. Those changes were not copied.");
        }

        if (users.Count + roles.Count > 0)
        {
            lines.Add("Passwords cannot be read from etcd. Create these with etcdctl, and then enable authentication if it was on:");
            lines.AddRange(roles.Select(role => $"  role {role.Name}: {Listed(role.Permissions, "no permissions")}"));
            lines.AddRange(users.Select(user => $"  user {user.Name}: {Listed(user.Roles, "no roles")}"));
        }

        var json = new
        {
            keys,
            leases,
            sourceRevision,
            latestSourceRevision,
            revision,
            users = users.Select(user => new { name = user.Name, roles = user.Roles }),
            roles = roles.Select(role => new { name = role.Name, permissions = role.Permissions }),
        };
        call.Print(lines, json);

        static string Listed(IReadOnlyList<string> items, string none) => items.Count > 0 ? string.Join(", ", items) : none;
    }

    private static async Task RunAsync(ClientCall call, SourceOptions options)
    {
        using var source = options.SourceOf(call);
        var users = await source.ListUsersAsync();
        var roles = await source.ListRolesAsync();

        // A session lets the import continue through a failover of the cluster.
        var target = call.Connect(isForOneCommand: false).KeyValue;
        using var interrupts = new Interrupts();
        var summary = await WorkProgress.ShowAsync(
            call.Json, progress => new EtcdImport(source, target, progress).RunAsync(interrupts.Token));
        Print(call, summary, users, roles);
    }
}
