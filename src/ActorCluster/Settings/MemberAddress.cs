using ActorCluster.Core.Raft;
using Akka.Actor;

namespace ActorCluster.Settings;

/// <summary>A member's address in remoting.</summary>
internal static class MemberAddress
{
    /// <param name="settings">Of any node of the cluster.</param>
    /// <param name="remoting">Where the member is reached.</param>
    public static Address Of(NodeSettings settings, HostPort remoting) => Of(settings.RemotingProtocol, settings.ClusterName, remoting);

    public static Address Of(string protocol, string clusterName, HostPort remoting) =>
        new(protocol, clusterName, remoting.Host.Contains(':') ? $"[{remoting.Host}]" : remoting.Host, remoting.Port);

    /// <summary>Refuses a change that would name somebody, or a place, that cannot be.</summary>
    /// <exception cref="ArgumentException">It would.</exception>
    public static void Check(ConfigurationChange change)
    {
        var (name, addresses) = change switch
        {
            ConfigurationChange.AddLearner { Member: var member } => (member.Name.Name, new[] { member.Remoting, member.Client, member.Http }),
            ConfigurationChange.ChangeAddress moved => (moved.Name.Name, new[] { moved.Remoting, moved.Client, moved.Http }),
            _ => (null, []),
        };
        if (name is not null && !NodeSettingsReader.IsName(name))
        {
            throw new ArgumentException($"'{name}' is no member's name: it must be letters, digits, '-' and '_'");
        }

        if (Array.Find(addresses, address => address.Length > 0 && !HostPort.TryParse(address, out _)) is { } wrong)
        {
            throw new ArgumentException($"'{wrong}' is no address: give host:port");
        }

        if (Array.Find(addresses, address => address.Length > 0 && addresses.Count(other => other == address) > 1) is { } twice)
        {
            throw new ArgumentException($"'{twice}' is given twice: remoting, client and http each need an address of their own");
        }

        if (change is ConfigurationChange.AddLearner { Member.Remoting: "" })
        {
            throw new ArgumentException($"{name} needs an address at which the other members reach it");
        }
    }
}
