using System.Text;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;
using Google.Protobuf;

namespace ActorCluster.Access;

/// <summary>One permission covers the events, snapshots and leases of a store of persistent actors.</summary>
internal static class ActorChecks
{
    public static AccessRule OfStore<T>(KeyAccess access, Func<T, string> store)
        where T : IMessage<T>, new() =>
        AccessRule.Call<T>((caller, call) => caller.Require(access, KeyRange.Single(Encoding.UTF8.GetBytes($"+actors/{store(call)}"))));
}
