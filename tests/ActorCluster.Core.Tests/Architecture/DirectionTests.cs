using System.Text.RegularExpressions;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>Who may use whom: projects by their references, folders by the namespaces that their files name.</summary>
public sealed partial class DirectionTests
{
    /// <summary>Inside Core a feature may use Raft and the messages of Events; Machine puts all of them together.</summary>
    private static readonly Dictionary<string, string[]> Core = new()
    {
        ["Raft"] = [],
        ["Paxos"] = ["Raft"],
        ["Kv"] = ["Raft", "Events"],
        ["Events"] = ["Raft"],
        ["Sagas"] = ["Raft", "Events"],
        ["Auth"] = ["Kv"],
        ["ActorStores"] = ["Events"],
        ["Machine"] = ["ActorStores", "Auth", "Raft", "Kv", "Events", "Sagas"],
        ["Histories"] = ["Raft", "Kv"],
        ["Shared"] = [],
    };

    /// <summary>
    /// Inside ActorCluster every room may also use Settings and the way in to the replicated machine, and a saga's steps go through the breakers.
    /// Machine translates every feature's commands; Grpc and Http serve all of them.
    /// </summary>
    private static readonly Dictionary<string, string[]> Shells = new()
    {
        ["Hocon"] = [],
        ["Telemetry"] = [],
        ["Tls"] = [],
        ["Remoting"] = ["Tls"],
        ["Settings"] = ["Hocon", "Remoting", "Tls"],
        ["Journal"] = ["Settings"],
        ["Snapshots"] = [],
        ["Machine"] = [],
        ["Backups"] = ["Settings", "Snapshots"],
        ["Replication"] = ["Settings", "Backups", "Snapshots", "Machine", "Telemetry"],
        ["Kv"] = ["Machine", "Events", "Telemetry"],
        ["Events"] = ["Settings", "Machine", "Telemetry"],
        ["Sagas"] = ["Settings", "Machine", "Kv", "Events", "Breakers", "Telemetry"],
        ["ReadModels"] = ["Settings", "Machine", "Events"],
        ["Breakers"] = ["Settings", "Events"],
        ["Shared"] = ["Settings", "Machine"],
        ["Registers"] = ["Replication", "Settings", "Machine"],
        ["Auth"] = ["Machine"],
        ["ActorStores"] = ["Machine", "Kv"],
        ["StateMachine"] = ["ActorStores", "Auth", "Replication", "Settings", "Snapshots", "Machine", "Kv", "Events", "Sagas"],
        ["Grpc"] = ["ActorStores", "Auth", "Backups", "Settings", "Machine", "Kv", "Telemetry"],
        ["Http"] =
            ["ActorStores", "Machine", "Kv", "Events", "Sagas", "ReadModels", "Breakers", "Registers", "Shared", "Telemetry", "Grpc"],
        ["Page"] = ["Auth", "Sagas", "Breakers", "Telemetry", "Http"],
        ["Access"] = ["ActorStores", "Page", "Auth", "Machine", "Kv", "Grpc", "Http"],
        ["Hosting"] = ["Page", "Access", "Hocon", "Settings", "Kv", "Events", "Sagas", "ReadModels", "Breakers", "Shared", "Grpc", "Http"],
    };

    [Fact]
    public void Projects_reference_in_one_direction()
    {
        Assert.Empty(Repository.ReferencesOf(Project("ActorCluster.Core")));
        Assert.Empty(Repository.ReferencesOf(Project("ActorCluster.Client")));
        Assert.Equal(["ActorCluster.Client", "ActorCluster.Core"], Repository.ReferencesOf(Project("ActorCluster")).Order());
        Assert.Equal(["ActorCluster"], Repository.ReferencesOf(Project("ActorCluster.Server")));
    }

    [Fact]
    public void Rooms_of_Core_use_only_what_they_may() => Check("src/ActorCluster.Core", "ActorCluster.Core", Core);

    [Fact]
    public void Rooms_of_ActorCluster_use_only_what_they_may() => Check("src/ActorCluster", "ActorCluster", Shells);

    [Fact]
    public void No_room_uses_itself_by_way_of_others()
    {
        foreach (var rules in new[] { Core, Shells })
        {
            var left = rules.ToDictionary(rule => rule.Key, rule => rule.Value.ToHashSet());
            while (left.FirstOrDefault(rule => rule.Value.Count == 0) is { Key: { } free })
            {
                left.Remove(free);
                left.Values.ToList().ForEach(used => used.Remove(free));
            }

            Assert.Empty(left.Keys);
        }
    }

    private static void Check(string source, string root, Dictionary<string, string[]> rules)
    {
        var folders = Directory.GetDirectories(Path.Combine(Repository.Root, source)).Select(path => Path.GetFileName(path)!)
            .Where(folder => folder is not ("bin" or "obj"));
        Assert.Empty(folders.Except(rules.Keys));
        var broken =
            from rule in rules
            where Directory.Exists(Path.Combine(Repository.Root, source, rule.Key))
            from file in Repository.SourcesOf(Path.Combine(source, rule.Key))
            from used in Used(File.ReadAllText(file), root, rules.Keys)
            where used != rule.Key && !rule.Value.Contains(used)
            select $"{Path.GetRelativePath(Repository.Root, file)} uses {root}.{used}";
        Assert.Empty(broken.Distinct());
    }

    /// <summary>The rooms that a file's code names, whether in a using or in front of a type.</summary>
    private static IEnumerable<string> Used(string text, string root, IEnumerable<string> rooms)
    {
        var code = Comment().Replace(text, "");
        return rooms.Where(room => Regex.IsMatch(code, $@"\b{Regex.Escape(root)}\.{room}\b"));
    }

    private static string Project(string name) => Path.Combine(Repository.Root, "src", name, name + ".csproj");

    [GeneratedRegex(@"^\s*//.*$", RegexOptions.Multiline)]
    private static partial Regex Comment();
}
