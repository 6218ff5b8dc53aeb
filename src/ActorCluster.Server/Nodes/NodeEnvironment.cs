using ActorCluster.Core;
using ActorCluster.Hocon;
using Akka.Configuration;

namespace ActorCluster.Server.Nodes;

/// <summary>Reads a node's name and the members from environment variables, so that all containers can share one settings file.</summary>
/// <param name="read">Returns a variable's value; null if it is not set.</param>
internal sealed class NodeEnvironment(Func<string, string?> read)
{
    public const string NameVariable = "ACTORCLUSTER_NAME";
    public const string MembersVariable = "ACTORCLUSTER_MEMBERS";

    private const int ClientPort = 2379;
    private const int HttpPort = 8081;
    private const int RemotingPort = 4053;

    public static NodeEnvironment OfProcess { get; } = new(Environment.GetEnvironmentVariable);

    public bool HasName => read(NameVariable) is { Length: > 0 };

    /// <exception cref="FormatException">Neither the option nor the variable gives a name.</exception>
    public NodeId NameOr(string? option) => new(option ?? (read(NameVariable) is { Length: > 0 } name
        ? name
        : throw new FormatException($"give --name, or set {NameVariable}")));

    /// <summary>
    /// Adds a member for each host name in the variable, named by the first label. The variable is ignored if the file has this node's
    /// address, so that a local cluster can be started inside a container.
    /// </summary>
    /// <exception cref="FormatException">An entry is not a host name, or two have the same first label.</exception>
    public Config WithMembers(Config file, NodeId self)
    {
        var hosts = (read(MembersVariable) ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        if (hosts.Length == 0 || file.HasPath($"actorcluster.members.{ConfigFile.Quote(self.Name)}.remoting"))
        {
            return file;
        }

        if (Array.Find(hosts, host => Uri.CheckHostName(host) != UriHostNameType.Dns) is { } invalid)
        {
            throw new FormatException($"{MembersVariable}: '{invalid}' is not a host name. IP addresses and ports belong in the file");
        }

        if (hosts.GroupBy(NameOf).FirstOrDefault(same => same.Count() > 1) is { } twice)
        {
            throw new FormatException($"{MembersVariable}: {string.Join(" and ", twice)} would both be named {twice.Key}");
        }

        return file.WithFallback(HoconFile.Parse(string.Join('\n', hosts.Select(MemberAt))));
    }

    private static string NameOf(string host) => host.Split('.')[0];

    private static string MemberAt(string host) => $$"""
        actorcluster.members."{{NameOf(host)}}" {
          client = "{{host}}:{{ClientPort}}", http = "{{host}}:{{HttpPort}}", remoting = "{{host}}:{{RemotingPort}}"
        }
        """;
}
