using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>
/// Projects and folders use each other in one direction. Each table lists a project's folders in layers, the lowest first. A folder may
/// use only the layers below its own, so there is no circle, and features in the same layer do not know each other.
/// Folders that are joined by "+" are one part, and may use each other. Legacy mirrors the other folders: Legacy/Log counts as Log.
/// </summary>
public sealed class DirectionTests
{
    private static readonly string[][] Core =
    [
        [SourceFolders.Top, "Formats", "Overload", "Repair"], ["Records"], ["Raft"], ["Storage"], ["Features", "Leaderless"],
        ["Linearizability", "StateMachine"],
    ];

    private static readonly string[][] CoreFeatures =
    [
        ["Audit", "Events", "Services"], ["Keys", "Sagas", "ActorStores"], ["Workflows"], ["Auth", "Kafka", "Schedules", "Subscriptions"],
        ["Forgetting", "Spaces", "Timelines"],
    ];

    private static readonly string[][] Client =
    [
        ["Values", "Tls", "Messages"],
        ["Wire"],
        ["ReadModels"],
        ["Keys", "Topics", "Sagas", "Schedules", "Registers", "Shared"],
        ["Administration", "Aggregates", "Subscriptions"],
        ["Commits"],
        [SourceFolders.Top],
        ["Consumers"],
        ["Hosting", "Testing"],
    ];

    private static readonly string[][] Node =
    [
        ["Foundation"], ["Log"], ["Serving"], ["Features", "Leaderless"], ["Cluster"], ["Hosting"], [SourceFolders.Top],
    ];

    private static readonly string[][] Foundation =
        [["Formatting", "IO", "Runtime", "Tls"], ["Hocon", "ObjectStores", "Remoting", "Telemetry"], ["Settings"]];

    private static readonly string[][] Log =
    [
        ["Contracts", "Journal"],
        ["Store", "View"],
        ["Snapshots", "Access+Operations"],
        ["Backups"],
        ["Replication"],
        ["StateMachine"],
        ["Replicas+Admission+Audit+Background+Peers"],
    ];

    private static readonly string[][] Features =
    [
        ["Audit", "Auth", "Breakers", "Keys"],
        ["ActorStores", "AppTables", "Events", "Sagas"],
        ["ReadModels", "Services"],
        ["Workflows"],
        ["Schedules", "Subscriptions", "Commits", "Timelines"],
    ];

    private static readonly string[][] Cluster =
        [["Offline", "Backups", "Members+Rejoin"], ["Upkeep"], ["Spaces"], ["Health"], ["Archive"]];

    [Fact]
    public void Projects_reference_in_one_direction()
    {
        Assert.Empty(Repository.ReferencesOf(Project("ActorCluster.Core")));
        Assert.Empty(Repository.ReferencesOf(Project("ActorCluster.Abstractions")));
        Assert.Equal(["ActorCluster.Abstractions"], Repository.ReferencesOf(Project("ActorCluster.Client")));
        Assert.Empty(Repository.ReferencesOf(Project("ActorCluster.Aspire")));
        Assert.Equal(["ActorCluster.Client", "ActorCluster.Core"], Repository.ReferencesOf(Project("ActorCluster")).Order());
        Assert.Equal(["ActorCluster"], Repository.ReferencesOf(Project("ActorCluster.Kafka")));
        Assert.Equal(["ActorCluster"], Repository.ReferencesOf(Project("ActorCluster.S3")));
        Assert.Equal(["ActorCluster"], Repository.ReferencesOf(Project("ActorCluster.SqlJournal")));
        Assert.Equal(["ActorCluster"], Repository.ReferencesOf(Project("ActorCluster.AzureBlobs")));
        Assert.Equal(
            ["ActorCluster", "ActorCluster.AzureBlobs", "ActorCluster.Kafka", "ActorCluster.S3", "ActorCluster.SqlJournal"],
            Repository.ReferencesOf(Project("ActorCluster.Server")).Order());
        Assert.Equal(["ActorCluster.Client"], Repository.ReferencesOf(Project("ActorCluster.Workflows")));
        Assert.Equal(["ActorCluster.Client"], Repository.ReferencesOf(Project("ActorCluster.EntityFrameworkCore")));
    }

    [Fact]
    public void Folders_of_Core_use_only_lower_layers() => Check("src/ActorCluster.Core", Core);

    [Fact]
    public void Features_of_Core_use_only_lower_layers() => Check("src/ActorCluster.Core", CoreFeatures, "Features");

    [Fact]
    public void Folders_of_the_node_use_only_lower_layers() => Check("src/ActorCluster", Node);

    [Fact]
    public void Folders_of_the_foundation_use_only_lower_layers() => Check("src/ActorCluster", Foundation, "Foundation");

    [Fact]
    public void Folders_of_the_log_use_only_lower_layers() => Check("src/ActorCluster", Log, "Log");

    [Fact]
    public void Features_of_the_node_use_only_lower_layers() => Check("src/ActorCluster", Features, "Features");

    [Fact]
    public void Registers_and_shared_data_do_not_know_each_other() => Check("src/ActorCluster", [["Registers", "Shared"]], "Leaderless");

    [Fact]
    public void Folders_of_the_cluster_use_only_lower_layers() => Check("src/ActorCluster", Cluster, "Cluster");

    [Fact]
    public void The_node_has_at_most_nine_top_folders() =>
        Assert.InRange(SourceFolders.Of("src/ActorCluster").Names.Count(name => name != SourceFolders.Top), 1, 9);

    [Fact]
    public void Only_Hosting_names_the_facade_of_the_node()
    {
        var naming = ParsedFile.AllIn("src/ActorCluster").Where(file => file.Names.Contains("ClusterNode")).ToList();
        Assert.NotEmpty(naming);
        Assert.All(naming, file => Assert.StartsWith("src/ActorCluster/Hosting/", file.Tree.FilePath));
    }

    [Fact]
    public void Folders_of_the_client_use_only_lower_layers() => Check("src/ActorCluster.Client", Client);

    [Fact]
    public void Folders_of_the_plugins_use_only_lower_layers() =>
        Check("src/ActorCluster.AkkaPlugins", [[SourceFolders.Top], ["Connections"], ["Journal", "Leases"], ["Queries"], ["Hosting"]]);

    [Fact]
    public void Folders_of_the_EF_Core_package_use_only_lower_layers() => Check(
        "src/ActorCluster.EntityFrameworkCore", [["Tables"], ["Workers"], ["Relay", "Deduplication", "Projecting"], [SourceFolders.Top]]);

    [Fact]
    public void Folders_of_the_program_use_only_lower_layers() =>
        Check("src/ActorCluster.Server", [["Terminal", "Client", "Linearizability"], ["Nodes"], ["Demo"], ["Cli"], [SourceFolders.Top]]);

    [Theory]
    [InlineData("High _field;", "High")]
    [InlineData("object M() => new N.High();", "High")]
    [InlineData("int M() => Unknown.Call(x => High.Limit);", "High")]
    [InlineData("[High] void M() { }", "High")]
    [InlineData("void M() => 1.Extend();", "Extend")]
    [InlineData("int M() => 1.Twice;", "Twice")]
    [InlineData("int High => 1; int M() => High; /* High */", null)]
    public void A_use_is_found_without_a_using(string members, string? used)
    {
        var folders = new SourceFolders(
        [
            ("Low.cs", $"namespace N; class Low {{ {members} }}"),
            ("Up/High.cs", "namespace N; class High : System.Attribute { public const int Limit = 1; }"),
            ("Up/Extensions.cs", "namespace N; static class Extensions { public static void Extend(this int x) { } }"),
            ("Up/Properties.cs", "namespace N; static class Properties { extension(int x) { public int Twice => 2 * x; } }"),
        ]);
        Assert.Equal(used is null ? null : $"Low.cs uses Up/{used}", folders.ForbiddenUses((_, _) => false).SingleOrDefault());
    }

    private static void Check(string project, string[][] layers, string within = SourceFolders.Top)
    {
        var folders = SourceFolders.Of(project, within);
        var places = (from layer in layers.Index()
                      from part in layer.Item
                      from folder in part.Split('+')
                      select (folder, (Layer: layer.Index, Part: part))).ToDictionary();
        Assert.Equal(places.Keys.Order(), folders.Names.Order());
        var forbidden = folders.ForbiddenUses((user, used) => places[used].Layer < places[user].Layer || places[used] == places[user])
            .ToList();
        Assert.True(forbidden.Count == 0, string.Join('\n', forbidden));
    }

    private static string Project(string name) => Path.Combine(Repository.Root, "src", name, name + ".csproj");
}
