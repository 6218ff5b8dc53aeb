using System.Net;
using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Settings;

/// <summary>A member's address in remoting.</summary>
internal static class MemberAddress
{
    private const int MaxText = 1000;

    /// <param name="settings">Of any node of the cluster.</param>
    /// <param name="remoting">Where the member is reached.</param>
    public static Address Of(NodeSettings settings, HostPort remoting) => Of(settings.RemotingProtocol, settings.ClusterName, remoting);

    public static Address Of(string protocol, string clusterName, HostPort remoting) =>
        new(protocol, clusterName, remoting.Host.Contains(':') ? $"[{remoting.Host}]" : remoting.Host, remoting.Port);

    /// <summary>Refuses a change that would name somebody, or a place, that cannot be.</summary>
    /// <exception cref="ArgumentException">It would.</exception>
    public static void Check(ConfigurationChange change)
    {
        var (name, addresses) = PartsOf(change);
        if (name is null || addresses.Append(name).Any(text => text is not { Length: <= MaxText }))
        {
            throw new ArgumentException($"a change of members needs a name; it and each address may have {MaxText} characters");
        }

        if (addresses.Length > 0 && !NodeSettingsReader.IsName(name))
        {
            throw new ArgumentException($"'{name}' is no member's name: it {NodeSettingsReader.NameRuleFor(name)}");
        }

        if (Array.Find(addresses, address => address.Length > 0 && !HostPort.TryParse(address, out _)) is { } wrong)
        {
            throw new ArgumentException($"'{wrong}' is no address: give host:port");
        }

        if (Array.Find(addresses, address => addresses.Count(other => AreSame(other, address)) > 1) is { } twice)
        {
            throw new ArgumentException($"'{twice}' is given twice: remoting, client and http each need an address of their own");
        }

        if (change is ConfigurationChange.AddLearner { Member.Remoting: "" })
        {
            throw new ArgumentException($"{name} needs an address at which the other members reach it");
        }
    }

    /// <summary>Names another member that has one of the addresses in another spelling. The leader refuses equal spellings.</summary>
    public static string? TakenAlias(ConfigurationChange change, Configuration members)
    {
        var (name, addresses) = PartsOf(change);
        var taken =
            from member in members.Members
            where member.Name.Name != name
            from known in new[] { member.Remoting, member.Client, member.Http }
            from address in addresses
            where address != known && AreSame(address, known)
            select $"{member.Name} is at {known} already, which is the same as {address}";
        return taken.FirstOrDefault();
    }

    private static (string? Name, string[] Addresses) PartsOf(ConfigurationChange change) => change switch
    {
        ConfigurationChange.AddLearner { Member: var member } => (member.Name.Name, [member.Remoting, member.Client, member.Http]),
        ConfigurationChange.ChangeAddress moved => (moved.Name.Name, [moved.Remoting, moved.Client, moved.Http]),
        ConfigurationChange.Promote promoted => (promoted.Name.Name, []),
        ConfigurationChange.Remove removed => (removed.Name.Name, []),
        _ => (null, []),
    };

    private static bool AreSame(string one, string other) =>
        HostPort.TryParse(one, out var first) && HostPort.TryParse(other, out var second)
        && first.Port == second.Port && Canonical(first.Host) == Canonical(second.Host);

    /// <summary>Names are not looked up: that of a new member often has no address yet, or still that of its predecessor.</summary>
    private static string Canonical(string host) => host.TrimEnd('.').ToLowerInvariant() switch
    {
        "localhost" => "127.0.0.1",
        var text when IPAddress.TryParse(text, out var ip) => (ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip).ToString(),
        var name => name,
    };
}
