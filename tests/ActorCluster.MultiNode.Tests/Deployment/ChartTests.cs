using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using ActorCluster.Hocon;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

public sealed class ChartTests
{
    private const string AllOptions = """
        replicas: 5
        image: {repository: shop/actorcluster, tag: "1", pullSecrets: [registry]}
        settings: |
          actorcluster.keys.keep-revisions = 1000
          actorcluster.sagas.keep-ended = 30d
        tls: {clientCertificates: optional}
        backups: {volume: {persistentVolumeClaim: {claimName: backups}}}
        kafka: {enabled: true}
        nodeSelector: {disk: ssd}
        tolerations: [{key: storage, operator: Exists}]
        priorityClassName: system-cluster-critical
        podLabels: {team: shop}
        podAnnotations: {prometheus.io/port: "8081"}
        env: [{name: OTEL_SERVICE_NAME, value: shop}]
        volumes: [{name: sagas, configMap: {name: sagas}}]
        volumeMounts: [{name: sagas, mountPath: /mnt/sagas}]
        """;

    [FactNeeding("helm", "kubectl", "kube-apiserver", "etcd")]
    [Long]
    public async Task An_api_server_accepts_the_installation_and_upgrades_and_the_certificates_stay()
    {
        await using var api = new KubeApiServer();
        await api.StartAsync();
        await api.Kubectl("create", "namespace", "sales").OutputAsync();
        await api.Kubectl("label", "namespace", "sales", "pod-security.kubernetes.io/enforce=restricted").OutputAsync();
        await api.Helm("install", "shop", DeploymentFiles.Chart).OutputAsync();
        var certificates = await CertificatesAsync();
        await AssertPodIsAdmittedAsync(api);

        // A later release with other values may change no field that Kubernetes keeps immutable.
        await api.Helm("package", DeploymentFiles.Chart, "--version=99.0.0", "--app-version=99.0.0", "-d", api.Folder).OutputAsync();
        var (later, values) = ($"{api.Folder}/actorcluster-99.0.0.tgz", $"{api.Folder}/values.yaml");
        await File.WriteAllTextAsync(values, AllOptions);
        await api.Helm("upgrade", "shop", later, "-f", values).OutputAsync();
        await AssertPodIsAdmittedAsync(api);
        Assert.Equal(certificates, await CertificatesAsync());

        var shrinking = await Tool.RunAsync(api.Helm("upgrade", "shop", later, "--set", "replicas=3,removedMembers={shop-3}"));
        Assert.Contains("actorcluster member remove shop-4", shrinking.Error);
        await api.Helm("upgrade", "shop", later, "--set", "replicas=3,removedMembers={shop-3,shop-4},maintenance=true").OutputAsync();

        await api.Helm("uninstall", "shop").OutputAsync();
        await api.Helm("install", "shop", later).OutputAsync();
        Assert.Equal(certificates, await CertificatesAsync());
        var authority = await api.Kubectl("get", "secret", "shop-tls", "-o", "jsonpath={.data.ca\\.crt}").OutputAsync();
        await api.Helm("upgrade", "shop", later, "--reuse-values", "--set", "tls.generation=2").OutputAsync();
        Assert.NotEqual(certificates, await CertificatesAsync());
        Assert.Contains(authority, await CertificatesAsync());
        await api.Helm("install", new string('a', 52), later, "--set", "tls.enabled=false,insecure=true,storage.className=fast")
            .OutputAsync();
        await api.Helm("install", "own", later, "--set", "tls.secret=issued").OutputAsync();
        Assert.DoesNotContain("own-tls", await api.Kubectl("get", "secrets", "-o", "name").OutputAsync());

        Task<string> CertificatesAsync() => api.Kubectl("get", "secret", "shop-tls", "-o", "jsonpath={.data}").OutputAsync();
    }

    [TheoryNeeding("helm")]
    [Long]
    [InlineData("shop", "replica=3", "replica")]
    [InlineData("shop", "replicas=0", "replicas")]
    [InlineData("shop", "tls.clientCertificates=required", "clientCertificates")]
    [InlineData("shop", "backups.restore=last.backup", "A restore is a command")]
    [InlineData("shop", "archive.restore=9b27d0c4e6a1f358", "A restore is a command")]
    [InlineData("shop", "tls.enabled=false", "insecure=true")]
    [InlineData("shop", "monitor.enabled=true", "monitor.loginSecret")]
    [InlineData("shop.eu", "replicas=3", "The release's name")]
    public async Task Values_with_which_no_cluster_would_serve_are_refused(string release, string value, string error)
    {
        var result = await Tool.RunAsync(RenderedChart.Template(release, value));
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(error, result.Error);
    }

    [FactNeeding("helm", "kubectl")]
    [Long]
    public async Task A_node_gets_its_zone_from_the_label_of_its_pod()
    {
        var chart = await RenderedChart.OfAsync();
        var variable = chart.Container["env"]!.AsArray().Single(each => $"{each!["valueFrom"]}".Contains("topology.kubernetes.io/zone"))!;

        var settings = HoconFile.Parse($"{variable["name"]} = west\n{chart.Find("ConfigMap", "shop-settings")["data"]!["node.conf"]}");

        Assert.Equal("west", settings.GetString("actorcluster.spaces.zone"));
    }

    [FactNeeding("helm", "kubectl")]
    [Long]
    public async Task The_pods_run_under_the_named_service_account()
    {
        Assert.Null((await RenderedChart.OfAsync()).Pod["serviceAccountName"]);
        Assert.Equal("archiver", $"{(await RenderedChart.OfAsync("serviceAccountName=archiver")).Pod["serviceAccountName"]}");
    }

    [FactNeeding("helm", "kubectl")]
    [Long]
    public async Task The_monitor_keeps_the_labels_that_the_alerts_use_and_can_reach_the_pods()
    {
        var chart = await RenderedChart.OfAsync("monitor.enabled=true", "monitor.loginSecret=scraper", "monitor.labels.release=kps");
        var monitor = chart.Find("PodMonitor", "shop");
        var endpoint = monitor["spec"]!["podMetricsEndpoints"]![0]!;
        var pem = Convert.FromBase64String($"{chart.Find("Secret", "shop-tls")["data"]!["tls.crt"]}");
        using var certificate = X509CertificateLoader.LoadCertificate(pem);

        Assert.Equal("kps", $"{monitor["metadata"]!["labels"]!["release"]}");
        Assert.True(JsonNode.DeepEquals(chart.StatefulSet["selector"], monitor["spec"]!["selector"]));
        Assert.Contains(chart.Container["ports"]!.AsArray(), port => $"{port!["name"]}" == $"{endpoint["port"]}");
        Assert.True((bool)endpoint["honorLabels"]!);
        var job = endpoint["relabelings"]![0]!;
        Assert.Equal("job=actorcluster", $"{job["targetLabel"]}={job["replacement"]}");
        Assert.Equal("scraper", $"{endpoint["basicAuth"]!["password"]!["name"]}");
        Assert.Equal("shop-tls", $"{endpoint["tlsConfig"]!["ca"]!["secret"]!["name"]}");
        Assert.True(certificate.MatchesHostname($"{endpoint["tlsConfig"]!["serverName"]}"));
    }

    /// <summary>The server checks mounts and pod security only for a pod, which the controller would create like this.</summary>
    private static async Task AssertPodIsAdmittedAsync(KubeApiServer api)
    {
        var set = JsonNode.Parse(await api.Kubectl("get", "statefulset", "shop", "-o", "json").OutputAsync())!["spec"]!;
        var pod = set["template"]!.DeepClone();
        (pod["apiVersion"], pod["kind"], pod["metadata"]!["name"]) = ("v1", "Pod", "shop-0");
        pod["spec"]!["volumes"]!.AsArray().Add(new JsonObject
        {
            ["name"] = $"{set["volumeClaimTemplates"]![0]!["metadata"]!["name"]}",
            ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = "data-shop-0" },
        });
        await api.Kubectl("create", "--dry-run=server", "--validate=strict", "-f", "-").OutputAsync(pod.ToJsonString());
    }
}
