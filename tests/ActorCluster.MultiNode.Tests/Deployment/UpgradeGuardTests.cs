using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>Kubernetes' own controller updates the chart's pods. The tests report the pods' readiness, as a kubelet would.</summary>
[Long]
public sealed class UpgradeGuardTests
{
    [FactNeeding("helm", "kubectl", "kube-apiserver", "kube-controller-manager", "etcd")]
    public async Task An_upgrade_replaces_no_ready_pod_while_another_is_down()
    {
        await using var api = new KubeApiServer();
        await api.StartAsync();
        await using var controller = api.StartController();
        await api.Kubectl("create", "namespace", "sales").OutputAsync();
        await api.Helm("install", "shop", DeploymentFiles.Chart).OutputAsync();
        await Task.WhenAll(ReportAsync(api, 0, isReady: false), ReportAsync(api, 1, isReady: true), ReportAsync(api, 2, isReady: true));
        await WhenReadyAsync(api, 2);
        string[] first = [await UidAsync(api, 0), await UidAsync(api, 1), await UidAsync(api, 2)];

        // The policy arrives with this upgrade, which is too late for it.
        Assert.Contains("NOT updated", await UpgradeAsync(api));
        Assert.Equal("OnDelete", await OfSetAsync(api, ".spec.updateStrategy.type"));
        await Eventually.HoldsAsync("the policy is in force", async () => (await TryDeleteAsync(api, 1)).Error.Contains("member is down"));
        Assert.Equal(0, (await TryDeleteAsync(api, 0)).ExitCode);

        Assert.DoesNotContain("NOT updated", await UpgradeAsync(api));
        await WhenRefusedAsync(controller, 2);
        Assert.Equal(first[2], await UidAsync(api, 2));

        // The update goes on by itself, and pauses again when a member fails halfway.
        await ReportAsync(api, 0, isReady: true);
        await WhenReplacedAsync(api, 2, first[2]);
        await ReportAsync(api, 0, isReady: false);
        await ReportAsync(api, 2, isReady: true);
        await WhenRefusedAsync(controller, 1);
        Assert.Equal(first[1], await UidAsync(api, 1));
        await ReportAsync(api, 0, isReady: true);
        await WhenReplacedAsync(api, 1, first[1]);

        // After a full outage, all pods start although none is ready.
        await api.Kubectl("annotate", "pods", "--all", "actorcluster/unguarded=yes").OutputAsync();
        await api.Kubectl("delete", "pods", "--all", "--wait=false").OutputAsync();
        await WhenReplacedAsync(api, 0, first[0]);
        await Eventually.HoldsAsync("all pods exist", async () => await UidAsync(api, 1) != "" && await UidAsync(api, 2) != "");
    }

    [FactNeeding("helm", "kubectl", "kube-apiserver", "kube-controller-manager", "etcd")]
    public async Task An_installer_with_rights_in_one_namespace_keeps_the_majority_and_can_fix_the_pod_that_is_down()
    {
        const string kinds = "--resource=pods,secrets,services,configmaps,statefulsets,poddisruptionbudgets";
        await using var api = new KubeApiServer();
        await api.StartAsync();
        await using var controller = api.StartController();
        await api.Kubectl("create", "namespace", "sales").OutputAsync();
        await api.Kubectl("create", "role", "installer", "--verb=*", kinds).OutputAsync();
        await api.Kubectl("create", "rolebinding", "installer", "--role=installer", "--user=ann").OutputAsync();
        await api.Helm("install", "shop", DeploymentFiles.Chart, "--kube-as-user=ann").OutputAsync();
        await Task.WhenAll(ReportAsync(api, 0, isReady: false), ReportAsync(api, 1, isReady: true), ReportAsync(api, 2, isReady: true));
        await WhenReadyAsync(api, 2);
        string[] first = [await UidAsync(api, 0), await UidAsync(api, 1), await UidAsync(api, 2)];
        var upgrade = () => api.Helm("upgrade", "shop", DeploymentFiles.Chart, "--kube-as-user=ann", "--set=image.tag=fixed").OutputAsync();

        Assert.Contains("NOT updated", await upgrade());
        await Eventually.HoldsAsync("the controller has seen it", async () => await OfSetAsync(api, ".status.observedGeneration") == "2");
        await api.Kubectl("delete", "pod", "shop-0", "--wait=false").OutputAsync();
        await WhenReplacedAsync(api, 0, first[0]);

        Assert.EndsWith(":fixed", await api.Kubectl("get", "pod", "shop-0", "-o", "jsonpath={.spec.containers[0].image}").OutputAsync());
        Assert.Equal(first[1], await UidAsync(api, 1));
        Assert.Equal(first[2], await UidAsync(api, 2));
        await ReportAsync(api, 0, isReady: true);
        Assert.DoesNotContain("NOT updated", await upgrade());
        await WhenReplacedAsync(api, 2, first[2]);
    }

    private static Task<string> UpgradeAsync(KubeApiServer api) =>
        api.Helm("upgrade", "shop", DeploymentFiles.Chart, "--set", "upgradeGuard=true,image.tag=next").OutputAsync();

    private static Task WhenReadyAsync(KubeApiServer api, int count) =>
        Eventually.HoldsAsync($"{count} pods are ready", async () => await OfSetAsync(api, ".status.readyReplicas") == $"{count}");

    private static Task<string> OfSetAsync(KubeApiServer api, string path) =>
        api.Kubectl("get", "statefulset", "shop", "-o", $"jsonpath={{{path}}}").OutputAsync();

    private static Task<string> UidAsync(KubeApiServer api, int ordinal) =>
        api.Kubectl("get", "pod", $"shop-{ordinal}", "--ignore-not-found", "-o", "jsonpath={.metadata.uid}").OutputAsync();

    private static Task<ToolResult> TryDeleteAsync(KubeApiServer api, int ordinal) =>
        Tool.RunAsync(api.Kubectl("delete", "pod", $"shop-{ordinal}", "--dry-run=server"));

    private static Task WhenRefusedAsync(BackgroundProcess controller, int ordinal) => Eventually.HoldsAsync(
        $"the deletion of pod {ordinal} is refused",
        () => controller.Log.Split('\n').Any(line => line.Contains($"shop-{ordinal}") && line.Contains("Another member is down")));

    private static Task WhenReplacedAsync(KubeApiServer api, int ordinal, string uid) => Eventually.GetAsync(
        $"pod {ordinal} is replaced", async () => await UidAsync(api, ordinal) is [_, ..] now && now != uid ? now : null, everyMs: 500);

    /// <summary>The change is dated back, so that a ready pod is available without waiting for minReadySeconds.</summary>
    private static Task ReportAsync(KubeApiServer api, int ordinal, bool isReady)
    {
        var condition = $$"""{"type": "Ready", "status": "{{isReady}}", "lastTransitionTime": "2000-01-01T00:00:00Z"}""";
        var patch = $$"""{"status": {"phase": "Running", "conditions": [{{condition}}] } }""";
        return Eventually.HoldsAsync($"pod {ordinal} exists", async () =>
            (await Tool.RunAsync(api.Kubectl("patch", "pod", $"shop-{ordinal}", "--subresource=status", "--type=merge", "-p", patch)))
            .ExitCode == 0);
    }
}
