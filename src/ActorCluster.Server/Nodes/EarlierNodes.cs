using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Settings;

namespace ActorCluster.Server.Nodes;

/// <summary>
/// The nodes that a data directory has from earlier runs: those of the last <c>up</c>, corrected by what their journals say of the members.
/// </summary>
internal sealed class EarlierNodes
{
    private readonly string directory;
    private readonly IReadOnlyList<RunningNode> recorded;
    private readonly SortedDictionary<string, StoppedJournal> journals = new(StringComparer.Ordinal);
    private readonly Configuration members = Configuration.None;

    private EarlierNodes(string directory, IReadOnlyList<RunningNode> recorded)
    {
        (this.directory, this.recorded) = (directory, recorded);
        foreach (var folder in FoldersIn(directory))
        {
            if (StoppedJournal.Read(folder) is { } journal) journals[Path.GetFileName(folder)] = journal;
        }

        if (journals.Values.Where(journal => journal.Members.Members.Count > 0).MaxBy(journal => journal.Last) is { } newest) members = newest.Members;
        Nodes = members.Members.Count == 0
            ? recorded.Any(node => Directory.Exists(FolderOf(node.Name))) ? recorded : []
            : [.. members.Members.Select(Place).OfType<RunningNode>()];
    }

    /// <summary>The members whose nodes belong here, without those that another program runs; none where the directory is new.</summary>
    public IReadOnlyList<RunningNode> Nodes { get; }

    /// <summary>Reads a data directory.</summary>
    /// <param name="directory">The directory, which may be missing.</param>
    /// <param name="nodesFile">Where <c>up</c> says which nodes it runs.</param>
    /// <exception cref="StartRefusedException">That file cannot be read.</exception>
    public static EarlierNodes In(string directory, string nodesFile) => new(directory, NodesFile.Read(nodesFile));

    /// <summary>Whether a node was a member here and is none any more.</summary>
    public bool IsRemoved(string name) => members.Members.Count > 0 && members.Members.All(member => member.Name.Name != name)
        && (journals.ContainsKey(name) || recorded.Any(node => node.Name == name));

    /// <summary>
    /// Members that the log has beside these nodes of the same cluster: a file names the members that a cluster began with, and its log those that it has.
    /// </summary>
    public IEnumerable<RunningNode> AddedTo(IReadOnlyList<RunningNode> wanted) =>
        wanted.Count > 0 && wanted.All(node => members.Find(new NodeId(node.Name)) is not null) ? Nodes.Where(node => !Names(wanted).Contains(node.Name)) : [];

    /// <summary>Why these nodes cannot start on the data here, a line each. A node too many or too few would be another cluster beside the old one.</summary>
    public IEnumerable<string> WhyNot(IReadOnlyList<RunningNode> wanted)
    {
        var clusters = journals.Where(journal => journal.Value.ClusterId != 0 && journal.Value.Members.Find(new NodeId(journal.Key)) is not null)
            .GroupBy(journal => journal.Value.ClusterId, journal => journal.Key).ToList();
        if (clusters.Count > 1)
        {
            return [OfSeveralClusters(directory, [.. clusters.Select(names => names.ToList())])];
        }

        var strangers = Names(wanted).Except(Names(Nodes)).Except(members.Members.Select(member => member.Name.Name));
        if (Nodes.Count > 0 && (Names(Nodes).Except(Names(wanted)).Any() || strangers.Any()))
        {
            var inFile = strangers.Any() ? $" or take {List(strangers)} out of the file of --config" : "";
            return [$"{directory} holds a cluster of {List(Names(Nodes))}, and not of {List(Names(wanted))}: start it without --nodes{inFile}, and change its members while it runs"
                + " (actorcluster member --help); or give another --data; or delete its data with --fresh"];
        }

        var lost = Names(Nodes).Where(name => !journals.ContainsKey(name)).ToList();
        return members.Members.Count == 0 || members.IsQuorum(voter => !lost.Contains(voter.Name))
            ? []
            : [$"{directory} has no data of {List(lost)}, and the cluster of {members} cannot work without a majority: bring back "
                + "what was there, or make a backup from a folder that is left (actorcluster snapshot salvage --help). "
                + "--fresh deletes all data and begins anew"];
    }

    /// <summary>What people should know of members that are not started with these nodes, and of former ones; a line each.</summary>
    public IEnumerable<string> NotesFor(IReadOnlyList<RunningNode> wanted) =>
    [
        .. members.Members.Select(member => member.Name.Name).Except(Names(wanted))
            .Select(name => OfflineDataDirectory.IsInUse(FolderOf(name)) is true
            ? $"{name} is a member too; its node runs already"
            : $"{name} is a member too, but its data is not in {directory}: start its node by itself (actorcluster node --help)"),
        .. journals.Keys.Union(Names(recorded)).Where(name => IsRemoved(name) && Directory.Exists(FolderOf(name)))
            .Select(name => Names(recorded).Contains(name)
                ? $"{name} was removed from the cluster, and is not started; {FolderOf(name)} can be deleted"
                : $"{FolderOf(name)} is left alone: the cluster has no member called {name}"),
    ];

    /// <summary>What people are told of nodes that do not belong together.</summary>
    public static string OfSeveralClusters(string directory, IReadOnlyList<IReadOnlyList<string>> clusters) =>
        $"the nodes in {directory} are of {clusters.Count} clusters, and would answer differently: {string.Join("; ", clusters.Select(List))}. "
        + "Move the folders of those that do not belong here to another --data, or delete all data with --fresh";

    /// <summary>Folders in which a node may have data; what was put aside is none.</summary>
    public static IEnumerable<string> FoldersIn(string directory) => !Directory.Exists(directory) ? []
        : Directory.GetDirectories(directory)
            .Where(folder => !Path.GetFileName(folder).Contains(OfflineDataDirectory.PutAsideMark, StringComparison.Ordinal));

    /// <summary>Where a member's node is; null if it is not to be started here.</summary>
    private RunningNode? Place(MemberInfo member)
    {
        var name = member.Name.Name;
        if (recorded.FirstOrDefault(node => node.Name == name) is { } known) return known;
        return journals.ContainsKey(name) && OfflineDataDirectory.IsInUse(FolderOf(name)) is not true
            && member is { Client.Length: > 0, Http.Length: > 0 }
            ? new RunningNode(name, 0, member.Client, member.Http, member.Remoting)
            : null;
    }

    private string FolderOf(string name) => Path.Combine(directory, name);

    private static IEnumerable<string> Names(IEnumerable<RunningNode> nodes) => nodes.Select(node => node.Name);

    private static string List(IEnumerable<string> names) => string.Join(", ", names.Order(StringComparer.Ordinal));
}
