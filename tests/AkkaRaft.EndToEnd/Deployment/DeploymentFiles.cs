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
        var files = container.Items("volumeMounts")
            .SelectMany(mount => FilesOf(mount.Text("name")), (mount, file) => ($"{mount.Text("mountPath")}/{file.Key}", file.Value))
            .ToDictionary();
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

            return new Container(
                $"{name}.{set.Text("spec.serviceName")}",
                container.Text("image"),
                [.. container.Items("args").Select(argument => Expand($"{argument}"))],
                environment,
                [.. container.Items("ports").Select(port => (int)port.At("containerPort"))],
                [.. container.Items("volumeMounts").Select(mount => mount.Text("mountPath"))],
                files);

            string Expand(string text) => Regex.Replace(text, @"\$\((\w+)\)", match => environment[match.Groups[1].Value]);
        }
    }

    /// <summary>Returns the container of a compose service. A folder of the host holds the files in <paramref name="secret"/>.</summary>
    public static Container ServiceOf(JsonNode project, string name, IReadOnlyDictionary<string, string> secret)
    {
        var service = project.At($"services.{name}");
        var configs = service.Items("configs")
            .ToDictionary(config => config.Text("target"), config => project.Text($"configs.{config.Text("source")}.content"));
        var certificates = service.Items("volumes").Where(volume => volume.Text("type") == "bind")
            .SelectMany(_ => secret, (volume, file) => KeyValuePair.Create($"{volume.Text("target")}/{file.Key}", file.Value));
        var ports = service.Items("expose").Concat(service.Items("ports").Select(port => port.At("target")));
        return new Container(
            name,
            service.Text("image"),
            [.. service.Items("command").Select(argument => $"{argument}")],
            TextsOf(service["environment"]),
            [.. ports.Select(port => int.Parse($"{port}"))],
            [.. service.Items("volumes").Select(volume => volume.Text("target")), .. configs.Keys],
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
