using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>Reads containers from the JSON that kube-apiserver and docker-compose make of the files in <c>deploy</c>.</summary>
internal static class DeploymentFiles
{
    /// <summary>Returns the pods that Kubernetes would create for a StatefulSet.</summary>
    /// <param name="set">The StatefulSet.</param>
    /// <param name="objects">The other objects of its file.</param>
    /// <param name="secret">The files of the TLS secret.</param>
    public static List<Container> PodsOf(JsonNode set, IReadOnlyList<JsonNode> objects, IReadOnlyDictionary<string, string> secret)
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

            var map = pod.Items("volumes").Single(each => each.Text("name") == volume)["configMap"]?.Text("name");
            return map is null
                ? secret
                : TextsOf(objects.Single(each => each.Text("kind") == "ConfigMap" && each.Text("metadata.name") == map)["data"]);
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
                var path = mount.Text("mountPath");
                var volume = FilesOf(mount.Text("name"));
                if ((mount["subPath"] ?? mount["subPathExpr"]) is { } subPath)
                {
                    folders.Add(FolderOf(path));
                    files.Add(path, volume[mount["subPathExpr"] is null ? $"{subPath}" : Expand($"{subPath}")]);
                    continue;
                }

                folders.Add(path);
                foreach (var (file, text) in volume)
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

    /// <summary>Returns the container of a compose service. Its bind mounts must be single files.</summary>
    public static Container ServiceOf(JsonNode project, string name)
    {
        var service = project.At($"services.{name}");
        var configs = service.Items("configs")
            .ToDictionary(config => config.Text("target"), config => project.Text($"configs.{config.Text("source")}.content"));
        var certificates = service.Items("volumes").Where(volume => volume.Text("type") == "bind")
            .ToDictionary(volume => volume.Text("target"), volume => File.ReadAllText(volume.Text("source")));
        var volumes = service.Items("volumes").Where(volume => volume.Text("type") == "volume").Select(volume => volume.Text("target"));
        var ports = service.Items("expose").Concat(service.Items("ports").Select(port => port.At("target")));
        return new Container(
            name,
            service.Text("image"),
            [.. service.Items("command").Select(argument => $"{argument}")],
            TextsOf(service["environment"]),
            [.. ports.Select(port => int.Parse($"{port}"))],
            [.. volumes, .. certificates.Keys.Select(FolderOf), .. configs.Keys],
            configs.Concat(certificates).ToDictionary());
    }

    public static JsonNode At(this JsonNode node, string path) =>
        Find(node, path) ?? throw new KeyNotFoundException($"No {path} in {node}");

    public static string Text(this JsonNode node, string path) => node.At(path).ToString();

    public static IEnumerable<JsonNode> Items(this JsonNode node, string path) => Find(node, path)?.AsArray().OfType<JsonNode>() ?? [];

    private static string FolderOf(string file) => file[..file.LastIndexOf('/')];

    private static JsonNode? Find(JsonNode? node, string path) => path.Split('.').Aggregate(node, (parent, name) => parent?[name]);

    private static Dictionary<string, string> TextsOf(JsonNode? node) =>
        node?.AsObject().ToDictionary(pair => pair.Key, pair => $"{pair.Value}") ?? [];
}
