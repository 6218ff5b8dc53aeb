using ActorCluster.Server.Terminal;
using Spectre.Console;

namespace ActorCluster.Server.Nodes;

/// <summary>The lines of several nodes on one terminal: each behind its node's name, in the node's colour.</summary>
internal sealed class NodeLines(IReadOnlyList<RunningNode> nodes)
{
    private static readonly string[] Colours = ["\e[36m", "\e[33m", "\e[35m", "\e[32m", "\e[34m", "\e[31m"];

    private readonly Dictionary<string, string> colours = nodes
        .Select((node, i) => (node.Name, Colour: Colours[i % Colours.Length]))
        .ToDictionary(pair => pair.Name, pair => pair.Colour, StringComparer.Ordinal);

    private readonly int width = Math.Max(2, nodes.Max(node => node.Name.Length));
    private readonly Lock console = new();

    /// <summary>Prints one line.</summary>
    public void Print(string name, string line)
    {
        var head = name.PadRight(width) + " | ";
        if (!Console.IsOutputRedirected && colours.TryGetValue(name, out var colour)) head = $"{colour}{head}\e[0m";
        lock (console) Stdio.Out.WriteLine(head + line);
    }

    /// <summary>Prints where every node is.</summary>
    public void PrintTable(IReadOnlyList<RunningNode> running, IReadOnlyDictionary<string, string> roles, bool hasTls)
    {
        var table = Tables.Of("name", "pid", "client", "HTTP", "remoting", "role");
        foreach (var node in running)
            table.AddTexts(node.Name, node.Pid == 0 ? "-" : $"{node.Pid}", node.Client, (hasTls ? "https://" : "http://") + node.Http, node.Remoting, roles.GetValueOrDefault(node.Name, "gone"));
        lock (console)
        {
            Tables.Print(table);
            Stdio.Out.WriteLine("The cluster serves. Ctrl-C stops it.");
        }
    }
}
