using System.Text.Json.Nodes;
using ActorCluster.Archive.Objects;
using ActorCluster.ObjectStores;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Deployment;

/// <summary>The chart's pods in network namespaces, with TLS and scheduled backups.</summary>
[Long]
public sealed class PodTests
{
    [FactNeeding("helm", "kubectl", "ip", "mount")]
    public async Task A_cluster_with_logins_keeps_all_writes_through_a_rolling_restart_and_the_loss_of_the_first_volume()
    {
        await using var cluster = new PodCluster();
        await cluster.RenderAsync("backups.every=20s", "settings=actorcluster.auth.bcrypt-cost = 4");
        await cluster.InstallAsync(0, 1, 2);
        using (var anonymous = cluster.ClientAt(cluster[1]))
        {
            anonymous.DefaultRequestHeaders.Authorization = null;
            using var response = await anonymous.PostAsync("/v1/topics/orders/events", new StringContent("1"));
            Assert.Equal(System.Net.HttpStatusCode.Unauthorized, response.StatusCode);
        }

        await cluster.AssertRefusesForeignPeerAsync(cluster[1]);
        await using var writer = new ServiceWriter(cluster);
        var founders = await VotersAsync(cluster, 3);

        foreach (var ordinal in new[] { 2, 1, 0 })
        {
            await writer.WhenWritingAsync();
            await cluster[ordinal].TerminateAsync();
            await cluster.DeleteAsync(ordinal);
            await cluster.StartAsync(ordinal);
        }

        Assert.Equal(founders, await VotersAsync(cluster, 3));
        await writer.WhenWritingAsync();
        await cluster.DeleteAsync(0, withVolume: true);
        await cluster.StartAsync(0);

        Assert.Equal(["shop-0"], (await VotersAsync(cluster, 3)).Except(founders).Select(voter => voter.Name));
        var replacedAt = DateTime.UtcNow;
        await cluster.UntilAsync("the new member writes a backup", () => Directory.Exists($"{cluster.Backups}/shop-0")
            && Directory.GetFiles($"{cluster.Backups}/shop-0", "*.manifest").Any(file => File.GetLastWriteTimeUtc(file) > replacedAt));

        // Only the new member's vote can make a majority now.
        await cluster.DeleteAsync(2);
        await writer.WhenWritingAsync();
        await writer.AssertNothingIsLostAsync();
    }

    [FactNeeding("helm", "kubectl", "ip", "mount")]
    public async Task New_pods_join_and_the_first_pod_shares_data_after_its_name_was_stale()
    {
        await using var cluster = new PodCluster();
        await cluster.RenderAsync("replicas=1", "kafka.enabled=true");
        await cluster.InstallAsync(0);
        await using var writer = new ServiceWriter(cluster);
        await writer.WhenWritingAsync();

        await cluster.RenderAsync("replicas=3", "kafka.enabled=true", "settings=akka.cluster.seed-node-timeout = 3s");
        await cluster.StartAsync(1, 2);
        await VotersAsync(cluster, 3);
        await cluster[0].TerminateAsync();
        await cluster.DeleteAsync(0);
        await cluster.CreateAsync(0);
        await cluster.WhenProbeSucceedsAsync("startupProbe", 0);

        // Each probe waits a second for a leader. Meanwhile the first seed node gets no answer, and starts a gossip of its own.
        for (var probe = 0; probe < 8; probe++)
        {
            Assert.False(await cluster.ProbeAsync("readinessProbe", cluster[0]));
        }

        cluster.PublishNames();
        await cluster.WhenReadyAsync(0);
        await cluster.RunAsRootAsync("shared", "flag", "enable", "seen");
        using var other = cluster.ClientAt(cluster[1]);
        await cluster.UntilAsync("the flag arrives", async () => (await other.GetStringAsync("/v1/shared")).Contains("seen"));
        await writer.AssertNothingIsLostAsync();
    }

    [FactNeeding("helm", "kubectl", "ip", "mount")]
    public async Task Two_pods_with_lost_volumes_stop_and_the_third_volume_restores_the_cluster()
    {
        await using var cluster = new PodCluster();
        await cluster.RenderAsync("settings=actorcluster.repair.join-timeout = 5s");
        await cluster.InstallAsync(0, 1, 2);
        await using var writer = new ServiceWriter(cluster);
        await writer.WhenWritingAsync();
        await writer.AssertNothingIsLostAsync();

        await cluster.DeleteAsync(0, withVolume: true);
        await cluster.DeleteAsync(1, withVolume: true);
        await cluster.CreateAsync(0, 1);
        cluster.PublishNames();
        foreach (var empty in new[] { cluster[0], cluster[1] })
        {
            await cluster.UntilAsync($"{empty.Name} stops", () => empty.ExitCode is not null && empty.Log.Contains("stopped by itself"));
            Assert.Equal(4, empty.ExitCode);
            Assert.Contains("no majority of its cluster has responded", empty.Log);
        }

        Assert.False(await cluster.ProbeAsync("readinessProbe", cluster[2]));
        Assert.True(await cluster.ProbeAsync("livenessProbe", cluster[2]));

        await cluster.RenderAsync("maintenance=true");
        await cluster.DeleteAsync(2);
        await cluster.CreateAsync(2);
        await cluster[2].ExecAsync("actorcluster snapshot salvage /mnt/backups/last.backup --from /var/lib/actorcluster/shop-2".Split(' '));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(ordinal => cluster.DeleteAsync(ordinal, withVolume: true)));
        var restore = DeploymentFiles.Documented("kubernetes.md", "actorcluster snapshot restore");
        await RestoreAsync(cluster, restore.Select(word => word.EndsWith(".manifest") ? "/mnt/backups/last.backup" : word));
        await writer.AssertNothingIsLostAsync();
    }

    [FactNeeding("helm", "kubectl", "ip", "mount")]
    public async Task Pods_that_have_all_lost_their_volumes_become_production_from_the_archive()
    {
        const string Location = "/mnt/backups/archive";
        await using var cluster = new PodCluster();
        await cluster.RenderAsync($"archive.location={Location}");
        await cluster.InstallAsync(0, 1, 2);
        await cluster.RunAsRootAsync("kv", "put", "order", "paid");
        var first = await ProductionAsync();
        await Task.WhenAll(cluster.Pods.Select(pod => pod.TerminateAsync()));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(ordinal => cluster.DeleteAsync(ordinal, withVolume: true)));

        var restore = DeploymentFiles.Documented("kubernetes.md", "actorcluster archive restore")
            .Select(word => word.Replace("s3://BUCKET/PREFIX", Location).Replace("9b27d0c4e6a1f358", first));
        await RestoreAsync(cluster, restore, $"archive.location={Location}");

        Assert.Contains("paid", await cluster.RunAsRootAsync("kv", "get", "order"));
        await cluster.UntilAsync("the new cluster is production", async () => await ProductionAsync() != first);

        async Task<string> ProductionAsync()
        {
            using var store = ObjectStore.Open($"{cluster.Backups}/archive", keyFile: null);
            return (await Eventually.GetAsync("the archive has a record", async () =>
                await Production.ReadAsync(store, default) is { IsKnown: true } known ? known : null)).Cluster;
        }
    }

    /// <summary>Runs a command in pods that start no node, and then replaces those.</summary>
    private static async Task RestoreAsync(PodCluster cluster, IEnumerable<string> command, params string[] values)
    {
        await cluster.RenderAsync([.. values, "maintenance=true"]);
        await cluster.CreateAsync(0, 1, 2);
        for (var ordinal = 0; ordinal < 3; ordinal++)
        {
            await cluster[ordinal].ExecAsync(command);
            await cluster.DeleteAsync(ordinal);
        }

        await cluster.RenderAsync(values);
        await cluster.StartAsync(0, 1, 2);
    }

    /// <summary>Waits until the cluster has this number of members, all of them voters.</summary>
    private static async Task<List<(string Name, string Id)>> VotersAsync(PodCluster cluster, int count)
    {
        List<JsonNode> members = [];
        await cluster.UntilAsync($"{count} members vote", async () =>
        {
            var listed = JsonNode.Parse(await cluster[0].ExecAsync("actorcluster", "member", "list", "-o", "json"))!;
            members = [.. listed["members"]!.AsArray().OfType<JsonNode>()];
            return members.Count == count && members.All(member => $"{member["role"]}" == "voter");
        });
        return [.. members.Select(member => ($"{member["name"]}", $"{member["id"]}")).Order()];
    }
}
