using ActorCluster.Admission;
using ActorCluster.Archive;
using ActorCluster.Archive.Objects;
using ActorCluster.Archive.Succession;
using ActorCluster.Client;
using ActorCluster.Hocon;
using ActorCluster.MultiNode.Tests.Spaces;
using ActorCluster.Spaces;
using ActorCluster.Upkeep;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Archive;

/// <summary>Clusters in this process that share an archive in a folder. Each has a space "shop" that holds its last order.</summary>
public abstract class ArchiveTestBase : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly List<SpaceCluster> _clusters = [];

    private protected string Location => PathOf("archive");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_clusters.Select(cluster => cluster.DisposeAsync()));
        Directory.Delete(_folder, recursive: true);
    }

    private protected static async Task OrderAsync(SpaceCluster cluster, string text)
    {
        await LastAsync(cluster);
        await cluster.Client.InSpace("shop").CommitAsync(new AtomicCommit().Put("last", text).Publish("orders", NewEvent.Of("t", "k", 1)));
    }

    private protected static async Task<string?> LastAsync(SpaceCluster cluster, string space = "shop")
    {
        await Eventually.HoldsAsync("the space serves", () => cluster.Nodes.Select(node => node.Node.Replica.Node.Plan)
            .All(plan => plan.Current.Find(space) is { } found && plan.IsServed(found.Layout)));
        return (await cluster.Client.InSpace(space).Keys.GetAsync("last"))?.Value.ToString();
    }

    private protected static Task WhenArchivedAsync(SpaceCluster cluster) => Eventually.HoldsAsync("all writes are archived", async () =>
    {
        // A replica responds just before it publishes its applied index.
        var replicas = cluster.Nodes.SelectMany(node => node.Node.Replica.Node.Replicas);
        await Task.WhenAll(replicas.Select(replica => Task.WhenAny(replica.InspectAsync(state => state.Entry))));
        await Task.WhenAll(cluster.Nodes.Select(node => node.Node.Replica.Services.Get<FinalUpload>().RunAsync()));
        return cluster.Nodes.Select(node => node.Node.Replica.Services).All(services => services.Get<NodeArchive>().Lag == TimeSpan.Zero
            && services.Get<ProductionWatch>().Standing is not (ClusterStanding.Unread or ClusterStanding.Pending));
    });

    private protected static Task WhenUnreadyAsync(SpaceCluster cluster) => Eventually.HoldsAsync(
        "the cluster has ended", async () => await cluster.Nodes[0].Node.Readiness.ProblemAsync(default) == WriteFence.Ended);

    private protected static string IdOf(SpaceCluster cluster) => History.IdOf(cluster.Nodes[0].Node.ClusterId);

    private protected string PathOf(string name) => Path.Combine(_folder, name);

    /// <summary>Puts a file in the archive's place.</summary>
    private protected async Task BreakStoreAsync()
    {
        Directory.Move(Location, PathOf("away"));
        await File.WriteAllTextAsync(Location, "not a folder");
    }

    private protected void FixStore()
    {
        File.Delete(Location);
        Directory.Move(PathOf("away"), Location);
    }

    private protected async Task<SpaceCluster> StartWithShopAsync(int count = 1, string settings = "", string other = "")
    {
        var cluster = await StartAsync(count, $"actorcluster.archive {{ {settings} }}\n{other}");
        await cluster.Client.Spaces.CreateAsync("shop");
        await WhenArchivedAsync(cluster);
        return cluster;
    }

    private protected async Task<SpaceCluster> StartAsync(int count = 1, string settings = "", Func<ServedNode, Task>? prepare = null)
    {
        var archive = $"actorcluster.archive {{ location = {HoconWriter.Quote(Location)}, every = 100ms }}\n";
        var cluster = new SpaceCluster { Count = count, Settings = archive + settings };
        await cluster.StartAsync(prepare ?? (_ => Task.CompletedTask));
        _clusters.Add(cluster);
        return cluster;
    }

    private protected async Task<string> RunAsync(int exitCode, string command, params string[] arguments)
    {
        var result = await CommandLine.RunAsync(["archive", command, Location, .. arguments]);
        Assert.True(result.ExitCode == exitCode, $"{result}");
        return exitCode == 0 ? result.Output : result.Error;
    }
}
