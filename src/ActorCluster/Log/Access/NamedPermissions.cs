using System.Text;
using ActorCluster.Core.Kv;
using static ActorCluster.Core.Auth.KeyAccess;

namespace ActorCluster.Access;

/// <summary>Permissions for topics, groups and sagas, which have names among the keys, such as <c>+topics/orders</c>.</summary>
internal static class NamedPermissions
{
    /// <summary>Read permission for it shows the metrics, unfiltered.</summary>
    public const string Metrics = "+metrics";

    public static KeyRange SagasOf(string? definition) => definition is null or "" ? AllUnder("+sagas/") : Named($"+sagas/{definition}");

    /// <summary>Write permission for it manages the topic of this name with its groups, and the Kafka group of this name.</summary>
    public static KeyRange ManagementOf(string name) => Named($"+manage/{name}");

    public static KeyRange Named(string name) => KeyRange.Single(Encoding.UTF8.GetBytes(name));

    public static KeyRange AllUnder(string prefix) => KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix));

    public static ValueTask CheckWriteAsync(Caller caller, KeyRange names)
    {
        caller.Require(Write, names);
        return default;
    }

    public static ValueTask CheckGroupAsync(Caller caller, string topic, string group)
    {
        caller.Require(Read, Named($"+topics/{topic}"));
        return CheckWriteAsync(caller, Named($"+groups/{topic}/{group}"));
    }
}
