using System.Net;
using System.Text.Json.Nodes;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>The real controller of StatefulSets runs the manifests. The test plays the kubelet, and reports each pod's status.</summary>
[Trait("Lane", "nightly-kubernetes")]
public sealed class RolloutTests
{
    private const string Pods = "/api/v1/namespaces/shop/pods";
    private const string Waits = "the rollout waits until all other pods are ready";

    [TheoryWith(SystemPackage.KubeApiServer)]
    [InlineData("deploy/kubernetes.yaml", "akkaraft")]
    [InlineData("deploy/own-host/kubernetes.yaml", "counter")]
    public async Task A_rollout_waits_for_a_pod_that_is_not_ready_and_a_start_does_not(string file, string name)
    {
        await using var store = await TestCluster.StartWithEtcdAsync(nodes: 1, TestCluster.NoElections);
        using var kubernetes = await KubeApiServer.StartAsync(store.EtcdUrls);
        await kubernetes.CreateNamespaceAsync("shop");
        foreach (var document in ReadmeProgram.Read(file).Split("\n---\n"))
        {
            await kubernetes.CreateInAsync("shop", document);
        }

        using var controller = kubernetes.StartStatefulSetController();
        var set = $"/apis/apps/v1/namespaces/shop/statefulsets/{name}";

        // All pods start while none is ready, and a failed one starts again.
        string[] pods = [await NextPodAsync(0), await NextPodAsync(1), await NextPodAsync(2)];
        await ReportAsync(0, "Running", isReady: false);

        // A new policy takes effect a moment after its creation.
        await controller.UntilAsync("the policy", async () => (await kubernetes.TryDeleteAsControllerAsync(PathOf(0))).Contains(Waits));
        await ReportAsync(1, "Failed", isReady: false);
        pods[1] = await NextPodAsync(1, former: pods[1]);
        await ReportAsync(1, "Running", isReady: true);
        await ReportAsync(2, "Running", isReady: true);

        // This is what `kubectl rollout restart` sends.
        var annotations = new Dictionary<string, string> { ["kubectl.kubernetes.io/restartedAt"] = "2027-01-01T00:00:00Z" };
        await kubernetes.SendAsync(HttpMethod.Patch, set, new { spec = new { template = new { metadata = new { annotations } } } });
        await controller.PrintsAsync(Waits);
        Assert.Equal(pods[2], await IdOfAsync(2));

        await ReportAsync(0, "Running", isReady: true);
        foreach (var pod in (int[])[2, 1, 0])
        {
            await NextPodAsync(pod, former: pods[pod]);
            await ReportAsync(pod, "Running", isReady: true);
        }

        // Neither an operator nor a complete stop has to wait.
        await ReportAsync(0, "Running", isReady: false);
        await kubernetes.SendAsync(HttpMethod.Delete, PathOf(1));
        await kubernetes.SendAsync(HttpMethod.Patch, set, new { spec = new { replicas = 0 } });
        await controller.UntilAsync("no pods", async () => !(await kubernetes.GetAsync(Pods)).Items("items").Any());

        string PathOf(int pod) => $"{Pods}/{name}-{pod}";

        async Task<string?> IdOfAsync(int pod) =>
            await kubernetes.TryAsync(HttpMethod.Get, PathOf(pod)) is (HttpStatusCode.OK, var found) ? found.Text("metadata.uid") : null;

        async Task<string> NextPodAsync(int pod, string? former = null)
        {
            string? id = null;
            await controller.UntilAsync($"a new pod {pod}", async () => (id = await IdOfAsync(pod)) is not null && id != former);
            return id!;
        }

        Task<JsonNode> ReportAsync(int pod, string phase, bool isReady) => kubernetes.SendAsync(
            HttpMethod.Patch,
            $"{PathOf(pod)}/status",
            new { status = new { phase, conditions = new[] { new { type = "Ready", status = $"{isReady}" } } } });
    }
}
