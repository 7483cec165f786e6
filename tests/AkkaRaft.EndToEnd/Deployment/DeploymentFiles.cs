using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>Reads containers from the JSON that kube-apiserver and docker-compose make of the files in <c>deploy</c>.</summary>
internal static class DeploymentFiles
{
    /// <summary>Returns the pods that Kubernetes would create for a StatefulSet.</summary>
    /// <param name="set">The StatefulSet.</param>
    /// <param name="objects">The other objects of its file.</param>
    /// <param name="created">The files of the secrets and config maps that the operator creates, by the object's name.</param>
    public static List<Container> PodsOf(
        JsonNode set, IReadOnlyList<JsonNode> objects, IReadOnlyDictionary<string, Dictionary<string, string>> created)
    {
        var pod = set.At("spec.template.spec");
        var container = Assert.Single(pod.Items("containers"));
        return [.. Enumerable.Range(0, (int)set.At("spec.replicas")).Select(ordinal => PodNamed($"{set.Text("metadata.name")}-{ordinal}"))];

        IReadOnlyDictionary<string, string> FilesOf(string volume)
        {
            if (set.Items("spec.volumeClaimTemplates").Any(claim => claim.Text("metadata.name") == volume))
            {
                return new Dictionary<string, string>();
            }

            var source = pod.Items("volumes").Single(each => each.Text("name") == volume);
            if (source["configMap"]?.Text("name") is { } map)
            {
                return created.GetValueOrDefault(map)
                    ?? TextsOf(objects.Single(each => each.Text("kind") == "ConfigMap" && each.Text("metadata.name") == map)["data"]);
            }

            var projected =
                from each in source.Items("projected.sources")
                from item in each.Items("secret.items")
                select KeyValuePair.Create(item.Text("path"), created[each.Text("secret.name")][item.Text("key")]);
            return projected.ToDictionary();
        }

        Container PodNamed(string name)
        {
            var fields = new Dictionary<string, string> { ["metadata.name"] = name, ["status.podIP"] = "127.0.0.1" };
            Dictionary<string, string> environment = [];
            foreach (var variable in container.Items("env"))
            {
                var field = variable["valueFrom"]?.Text("fieldRef.fieldPath");
                environment[variable.Text("name")] = field is null ? Expand(variable.Text("value")) : fields[field];
            }

            List<string> folders = [];
            Dictionary<string, string> files = [];
            foreach (var mount in container.Items("volumeMounts"))
            {
                // Kubernetes never updates such a mount, so a renewed certificate would not arrive.
                Assert.Null(mount["subPath"] ?? mount["subPathExpr"]);
                var path = mount.Text("mountPath");
                folders.Add(path);
                foreach (var (file, text) in FilesOf(mount.Text("name")))
                {
                    files.Add($"{path}/{file}", text);
                }
            }

            return new Container(
                $"{name}.{set.Text("spec.serviceName")}",
                container.Text("image"),
                [.. container.Items("args").Select(argument => Expand($"{argument}"))],
                environment,
                [.. container.Items("ports").Select(port => (int)port.At("containerPort"))],
                folders,
                files);

            string Expand(string text) => Regex.Replace(text, @"\$\((\w+)\)", match => environment[match.Groups[1].Value]);
        }
    }

    /// <summary>Returns the container of a compose service. Its bind mounts must be folders.</summary>
    public static Container ServiceOf(JsonNode project, string name)
    {
        var service = project.At($"services.{name}");
        var configs = service.Items("configs")
            .ToDictionary(config => config.Text("target"), config => project.Text($"configs.{config.Text("source")}.content"));
        var certificates =
            from volume in service.Items("volumes")
            where volume.Text("type") == "bind"
            from file in DeployFolder.FilesBelow(volume.Text("source"))
            select KeyValuePair.Create($"{volume.Text("target")}/{file.Key}", file.Value);
        var volumes = service.Items("volumes").Select(volume => volume.Text("target"));
        var ports = service.Items("expose").Concat(service.Items("ports").Select(port => port.At("target")));
        return new Container(
            name,
            service.Text("image"),
            [.. service.Items("command").Select(argument => $"{argument}")],
            TextsOf(service["environment"]),
            [.. ports.Select(port => int.Parse($"{port}"))],
            [.. volumes, .. configs.Keys],
            configs.Concat(certificates).ToDictionary());
    }

    public static JsonNode At(this JsonNode node, string path) =>
        Find(node, path) ?? throw new KeyNotFoundException($"No {path} in {node}");

    public static string Text(this JsonNode node, string path) => node.At(path).ToString();

    public static IEnumerable<JsonNode> Items(this JsonNode node, string path) => Find(node, path)?.AsArray().OfType<JsonNode>() ?? [];

    private static JsonNode? Find(JsonNode? node, string path) => path.Split('.').Aggregate(node, (parent, name) => parent?[name]);

    private static Dictionary<string, string> TextsOf(JsonNode? node) =>
        node?.AsObject().ToDictionary(pair => pair.Key, pair => $"{pair.Value}") ?? [];
}
