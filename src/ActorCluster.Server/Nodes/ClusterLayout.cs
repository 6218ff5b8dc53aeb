using System.Text;
using System.Text.RegularExpressions;
using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Settings;
using ActorCluster.Tls;
using Akka.Configuration;

namespace ActorCluster.Server.Nodes;

/// <summary>Which nodes a cluster on this machine has, where they listen and where their data is.</summary>
/// <param name="Nodes">The nodes, without processes yet.</param>
/// <param name="DataDirectory">Absolute.</param>
/// <param name="Settings">HOCON that names the members, on top of the user's file.</param>
internal sealed partial record ClusterLayout(IReadOnlyList<RunningNode> Nodes, string DataDirectory, string Settings)
{
    private const int DefaultCount = 3;
    private const int FirstClientPort = 2379;
    private const int ClientPortStep = 10000;
    private const int NodesPerRow = 5;
    private const int FirstHttpPort = 8081;
    private const int FirstRemotingPort = 4053;
    private const int FirstKafkaPort = 9092;

    /// <summary>Why these nodes cannot start: they do not fit the data that is there, or the number that was asked for. A line each.</summary>
    public IReadOnlyList<string> Conflicts { get; init; } = [];

    /// <summary>What people should know of the journals and of members that are not started here, a line each.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>How each node encrypts for its clients, by its name; empty without TLS.</summary>
    internal IReadOnlyDictionary<string, ClientTls> Tls { get; init; } = new Dictionary<string, ClientTls>();

    internal bool HasArchive { get; init; }

    private string? UserFile { get; init; }

    private bool HasJournalsInServer { get; init; }

    private bool HasNamedMembers { get; init; }

    /// <summary>Whether the nodes call services at 127.0.0.1 directly, even if the environment names a proxy.</summary>
    internal bool BypassesProxy { get; set; }

    /// <summary>The file with the settings that the node processes read.</summary>
    public string SettingsFile => Path.Combine(DataDirectory, "cluster.conf");

    /// <summary>The file that says which node processes run.</summary>
    public string NodesFile => Path.Combine(DataDirectory, "nodes.json");

    /// <summary>
    /// Lays out the members that the user's file names; else the nodes that the data directory has; else <paramref name="count"/> nodes on 127.0.0.1.
    /// </summary>
    /// <param name="count">The number of nodes; null: as many as the data directory has, or three.</param>
    /// <param name="dataDirectory">Where the nodes keep their data; null: where the settings say.</param>
    /// <param name="userFile">The user's HOCON file, or null.</param>
    /// <param name="fresh">The data is to be deleted, so that it need not fit.</param>
    /// <exception cref="SettingsException">The settings cannot be used.</exception>
    /// <exception cref="StartRefusedException">It cannot be told which nodes the data directory has.</exception>
    public static ClusterLayout Of(int? count, string? dataDirectory, string? userFile, bool fresh = false)
    {
        var user = userFile is null ? ConfigurationFactory.Empty : ConfigFile.Load(userFile);
        var members = user.GetValue("actorcluster.members");
        var named = members is null || members.IsEmpty ? null : Named(user, members.GetObject()?.Items.Keys.Min(StringComparer.Ordinal) ?? "n1");
        var layout = Checked(named ?? Default(count ?? DefaultCount), dataDirectory, user, userFile);
        if (named is not null && count is not null && count != named.Length)
        {
            return layout with { Conflicts = [$"--nodes {count} does not fit {userFile}, which names {named.Length} members: leave out --nodes, or the members"] };
        }

        string[] notes = !layout.HasJournalsInServer ? []
            : fresh ? ["the journals are in a database server, and --fresh does not drop their tables: do that first, or old data return"]
            : ["the journals are in a database server, so 'up' does not see changes of members: after one, start each node by itself"];
        if (fresh && (named is not null || count is not null))
        {
            return layout with { Notes = notes };
        }

        var earlier = EarlierNodes.In(layout.DataDirectory, layout.NodesFile);
        if (named is not null)
        {
            RunningNode[] left = [.. named.Where(node => !earlier.IsRemoved(node.Name))];
            RunningNode[] current = [.. left, .. earlier.AddedTo(left)];
            layout = left.Length == 0 || current.SequenceEqual(named) ? layout : Checked(current, dataDirectory, user, userFile);
        }
        else if (earlier.Nodes.Count > 0 && (count ?? earlier.Nodes.Count) == earlier.Nodes.Count)
        {
            layout = Checked(earlier.Nodes, dataDirectory, user, userFile);
        }

        return fresh
            ? layout with { Notes = notes }
            : layout with { Conflicts = [.. earlier.WhyNot(layout.Nodes)], Notes = [.. notes, .. earlier.NotesFor(layout.Nodes)] };
    }

    /// <summary>Lays out <paramref name="count"/> nodes on ports of 127.0.0.1 that are free now, beside whatever else runs.</summary>
    public static ClusterLayout OnFreePorts(int count, string dataDirectory, string? userFile)
    {
        var ports = FreePorts.Take(count * 3);
        RunningNode[] nodes =
        [
            .. Enumerable.Range(0, count).Select(i => new RunningNode(
                $"n{i + 1}", 0, $"127.0.0.1:{ports[i * 3]}", $"127.0.0.1:{ports[(i * 3) + 1]}", $"127.0.0.1:{ports[(i * 3) + 2]}")),
        ];
        return Checked(nodes, dataDirectory, userFile is null ? ConfigurationFactory.Empty : ConfigFile.Load(userFile), userFile);
    }

    /// <summary>Gives the nodes Kafka's usual ports, unless the user's file names the members.</summary>
    internal ClusterLayout WithKafka() => HasNamedMembers ? this : WithKafka(Enumerable.Range(FirstKafkaPort, Nodes.Count));

    /// <summary>Gives each node the next of some ports for Kafka clients.</summary>
    internal ClusterLayout WithKafka(IEnumerable<int> ports) => this with
    {
        Settings = Settings + string.Concat(
            Nodes.Zip(ports, (node, port) => $"actorcluster.members.{node.Name}.kafka = \"127.0.0.1:{port}\"{Environment.NewLine}")),
    };

    /// <summary>Everything that stands in the way of a start, a line each; empty where nothing does.</summary>
    public IReadOnlyList<string> Obstacles()
    {
        var addresses = new ListenAddresses();
        var taken =
            from node in Nodes
            from place in new (string Use, string Address)[] { ("client", node.Client), ("http", node.Http), ("remoting", node.Remoting) }
            let reason = HostPort.TryParse(place.Address, out var address)
                ? addresses.Claim(address, $"the {place.Use} address of {node.Name}")
                : "is no address"
            where reason is not null
            select $"{place.Address} {reason}: {node.Name} needs it as its {place.Use} address";
        return [.. (Unwritable() ?? ForeignSettingsFile()) is { } directory ? [directory] : Array.Empty<string>(), .. taken];
    }

    // Wrong settings are found here, before any process is started.
    private static ClusterLayout Checked(IReadOnlyList<RunningNode> nodes, string? dataDirectory, Config user, string? userFile)
    {
        var config = HoconFile.Parse(Render(nodes, null)).WithFallback(user);
        var settings = NodeSettings.Read(config, new NodeId(nodes[0].Name));
        var directory = dataDirectory ?? Path.GetDirectoryName(settings.DataDirectory)!;
        return new ClusterLayout(nodes, Path.GetFullPath(directory), Render(nodes, userFile))
        {
            UserFile = userFile is null ? null : Path.GetFullPath(userFile),
            HasNamedMembers = user.GetValue("actorcluster.members") is { IsEmpty: false },
            HasArchive = settings.Archive is not null,
            HasJournalsInServer = !settings.Journal.IsFile,
            Tls = settings.Tls.Clients is null
                ? []
                : nodes.ToDictionary(node => node.Name, node => NodeSettings.Read(config, new NodeId(node.Name)).Tls.Clients!),
        };
    }

    private string? Unwritable()
    {
        try
        {
            OwnerOnly.CreateFolder(DataDirectory);
            var probe = Path.Combine(DataDirectory, $".probe-{Environment.ProcessId}");
            File.WriteAllBytes(probe, []);
            DiskNames.Delete(probe);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"the data directory {DataDirectory} cannot be written: {e.Message}";
        }
    }

    private string? ForeignSettingsFile() =>
        File.Exists(SettingsFile) && (UserFile == SettingsFile || !Rendered().IsMatch(File.ReadAllText(SettingsFile)))
            ? $"{SettingsFile} would be overwritten with the settings of the nodes: move it elsewhere, and name it with --config"
            : null;

    /// <summary>A text that <see cref="Render"/> writes or wrote in an earlier release, or the zeros that a power cut leaves.</summary>
    [GeneratedRegex("""
        \A(\0*|(include\ .*\n)?actorcluster\.members\ \{\r?\n
        (\ \ \S+\ \{\ client\ =\ "\S*",\ http\ =\ "\S*",\ remoting\ =\ "\S*"\ \}\r?\n)*\}\s*
        (actorcluster\.members\.\S+\.kafka\ =\ "\S*"\s*)*)\z
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Rendered();

    private static RunningNode[] Default(int count) =>
    [
        .. Enumerable.Range(0, count).Select(i => new RunningNode(
            $"n{i + 1}", 0, $"127.0.0.1:{ClientPort(i)}", $"127.0.0.1:{FirstHttpPort + i}", $"127.0.0.1:{FirstRemotingPort + i}")),
    ];

    // etcd's habit: 2379, 22379, 32379, 42379, 52379; the next five are one above these.
    private static int ClientPort(int node) =>
        FirstClientPort + (node / NodesPerRow) + (node % NodesPerRow == 0 ? 0 : ((node % NodesPerRow) + 1) * ClientPortStep);

    private static RunningNode[] Named(Config user, string first) =>
    [
        .. NodeSettings.Read(user, new NodeId(first)).Members.Select(member => new RunningNode(
            member.Name.Name, 0, member.Client.ToString(), member.Http.ToString(), member.Remoting.ToString())),
    ];

    private static string Render(IReadOnlyList<RunningNode> nodes, string? userFile)
    {
        var text = new StringBuilder();
        if (userFile is not null) text.AppendLine($"include required(file({ConfigFile.Quote(Path.GetFullPath(userFile))}))");
        text.AppendLine("actorcluster.members {");
        foreach (var node in nodes)
            text.AppendLine($"  {node.Name} {{ client = \"{node.Client}\", http = \"{node.Http}\", remoting = \"{node.Remoting}\" }}");
        return text.AppendLine("}").ToString();
    }
}
