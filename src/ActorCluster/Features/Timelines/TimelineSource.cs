using ActorCluster.Access;
using ActorCluster.AppTables;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kv;

namespace ActorCluster.Timelines;

/// <summary>The state as one caller may see it.</summary>
/// <param name="ask">Returns a query's result, or null if its subject does not exist.</param>
/// <param name="grants">Null while authentication is off.</param>
/// <param name="traceUrl">The setting <c>trace-url</c>.</param>
internal sealed class TimelineSource(Func<Query, Task<QueryResult?>> ask, Grants? grants, string traceUrl)
{
    public bool IsRestricted => grants is { IsAdministrator: false };

    /// <summary>Whether to leave out why a handler has failed, as a group's status does for the same caller.</summary>
    public bool HidesReasons { get; init; }

    /// <summary>The applications' tables in this space.</summary>
    public IReadOnlyList<KnownTable> Tables { get; init; } = [];

    public bool MayRead(KeyRange keys) => grants is null || grants.Allow(KeyAccess.Read, keys);

    public bool MayReadTopic(string topic) => MayRead(NamedPermissions.Named($"+topics/{topic}"));

    public bool MayWrite(KeyRange keys) => grants is null || grants.Allow(KeyAccess.Write, keys);

    public bool MayManage(string topic) => grants is null || grants.AllowManaging(NamedPermissions.ManagementOf(topic));

    public async Task<T?> FindAsync<T>(Query query)
        where T : QueryResult => (T?)await ask(query);

    /// <summary>For a query that always has a result.</summary>
    public async Task<T> AskAsync<T>(Query query)
        where T : QueryResult => (await FindAsync<T>(query))!;

    public TimelineItem WithTrace(TimelineItem item, TraceContext? trace)
    {
        if (trace is null)
        {
            return item;
        }

        var id = trace.ToActivityContext().TraceId.ToHexString();
        return item with { TraceId = id, TraceUrl = traceUrl == "" ? null : traceUrl.Replace("{traceId}", id, StringComparison.Ordinal) };
    }
}
