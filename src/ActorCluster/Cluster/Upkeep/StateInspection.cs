using ActorCluster.Core;
using ActorCluster.Core.Storage;

namespace ActorCluster.Upkeep;

internal static class StateInspection
{
    /// <summary>Runs a brief function on this node's state, between two entries.</summary>
    public static async Task<T> InspectAsync<T>(this IReplica replica, Func<RuleContext, T> read) =>
        ((Inspected<T>)(await replica.ReadAsync(new Inspection<T>(read), Consistency.Local, CancellationToken.None)).Result!).Value;

    private sealed record Inspection<T>(Func<RuleContext, T> Read) : RuleQuery
    {
        public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) => (new Inspected<T>(Read(context)), null);
    }

    private sealed record Inspected<T>(T Value) : QueryResult;
}
