using ActorCluster.Tests.Duties;

namespace ActorCluster.MultiNode.Tests.Access;

/// <summary>A request, and what it needs.</summary>
/// <param name="Way">A gRPC method, or an HTTP method and a route. Each value of a route is its own name.</param>
/// <param name="Needs">Permissions, or one of the constants.</param>
/// <param name="Body">JSON with bare names, 'texts' and &lt;bytes&gt;.</param>
internal sealed record AccessCase(string Way, string Needs, string Body = "{}")
{
    public const string Anyone = "anyone";
    public const string AnyUser = "any user";
    public const string Root = "root";

    /// <summary>
    /// The sample of each route, and requests that need other permissions than it. Lease 7 has the key "leased", the election "e" has a
    /// leader, and the saga and workflow "id" are an "order".
    /// </summary>
    public static IReadOnlyList<AccessCase> All { get; } =
    [
        .. RouteCase.All.Select(Harmless),

        new("/etcdserverpb.KV/Range", "read k*", "{key:<k>,range_end:<l>,serializable:true}"),
        new("/etcdserverpb.KV/Put", "readwrite k", "{key:<k>,prev_kv:true}"),
        new("/etcdserverpb.KV/Put", "write k, write leased", "{key:<k>,lease:7}"),
        new("/etcdserverpb.KV/DeleteRange", "readwrite k", "{key:<k>,prev_kv:true}"),
        new("/etcdserverpb.KV/Txn", "read c*, write p", "{compare:[{key:<c>,range_end:<d>}],failure:[{request_put:{key:<p>}}]}"),
        new("/etcdserverpb.KV/Txn", "read r", "{success:[{request_txn:{failure:[{request_range:{key:<r>}}]}}]}"),
        new("/etcdserverpb.KV/Txn", "readwrite d", "{success:[{request_delete_range:{key:<d>,prev_kv:true}}]}"),
        new("/etcdserverpb.KV/Txn", "readwrite p, write leased", "{success:[{request_put:{key:<p>,lease:7,prev_kv:true}}]}"),
        new("/etcdserverpb.Lease/LeaseTimeToLive", "read leased", "{ID:7,keys:true}"),
        new("/v3electionpb.Election/Proclaim", "readwrite k, write leased", "{leader:{name:<e>,key:<k>,lease:7}}"),
        new("/v3electionpb.Election/Resign", "readwrite k", "{leader:{name:<e>,key:<k>}}"),
        new("/etcdserverpb.Maintenance/Alarm", Root, "{action:'DEACTIVATE'}"),
        new("/TaskHubSidecarService/StartInstance", "write +workflows/new, write +workflows/order", "{name:'new',instanceId:'id'}"),
        new("/TaskHubSidecarService/PurgeInstances", "write +workflows/*", "{purgeInstanceFilter:{}}"),

        new("POST /v1/commands", "write k, read c", "{operations:[{deleteRange:{key:<k>}},{txn:{compare:[{key:<c>}]}}]}"),
        new("POST /v1/commands", "read +topics/t, write +groups/t/g", "{operations:[{fetch:{topic:'t',group:'g'}}]}"),
        new("POST /v1/commands", "read +topics/t, write +groups/t/g", "{operations:[{acknowledge:{topic:'t',group:'g'}}]}"),
        new("POST /v1/commands", "write +sagas/order", "{operations:[{startSaga:{id:'s',definition:'order'}}]}"),
        new("POST /v1/commands", Root, "{operations:[{startSaga:{id:'s',definition:'order',definitionJson:<{}>}}]}"),
        new("POST /v1/commands", "write +manage/none", "{operations:[{topicChange:{topic:'none',deleteTopic:{}}}]}"),
        new("POST /v1/commands", "write +manage/none", "{operations:[{topicChange:{topic:'none',group:'g',deleteGroup:{}}}]}"),
        new("POST /v1/commands", "write +manage/t, read +topics/t, write +topics/d",
            "{operations:[{topicChange:{topic:'t',configureGroup:{deadLetterTopic:'d'}}}]}"),
        new("POST /v1/commands", Root, "{operations:[{topicChange:{topic:'t',maintain:{}}}]}"),
        new("POST /v1/commands", Root, "{operations:[{advanceSaga:{id:'s'}}]}"),
        new("POST /v1/commands", Root, "{operations:[{auth:{kind:'ADD_ROLE',role:'r'}}]}"),
        new("POST /v1/commit", "read +topics/t, write +groups/t/g",
            "{acknowledge:{topic:'t',group:'g',member:'m',generation:1,offset:1,delivery:1}}"),
        new("POST /v1/commit", "read a, write b, write c, write +topics/a, write +sagas/order",
            "{conditions:[{key:'a',version:0}],put:[{key:'b',value:1}],delete:[{key:'c'}],publish:[{topic:'a',events:[1]}],"
            + "start:[{definition:'order'}]}"),
        new("POST /v1/commit", "write +workflows/w", "{startWorkflows:[{name:'w'}]}"),
        new("POST /v1/commit", "write +workflows/order", "{raiseEvents:[{id:'id',name:'go'}]}"),
        new("POST /v1/commit", "write +topics/a", "{cancelDelayed:[{topic:'a',key:'k'}]}"),
        new("POST /v1/commit", "read +topics/a", "{streamConditions:[{topic:'a',key:'k',version:0}]}"),

        new("GET /v1/topics?prefix=t", "read +topics/t*"),
        new("GET /v1/topics/{topic}/events", "read +topics/topic"),
        new("POST /v1/sagas", "write +sagas/order", "{definition:'order'}"),
        new("POST /v1/sagas", "write +sagas/order", "{definition:'order',delay:'1h',startAt:null,version:1}"),
        new("POST /v1/sagas?wait=1s", "readwrite +sagas/order", "{definition:'order'}"),
        new("POST /v1/sagas", Root, "{like:'id',definition:'order'}"),
        new("GET /v1/sagas?definition=order", "read +sagas/order"),
        new("GET /v1/schedules?prefix=s", "read +schedules/s*"),
        new("PUT /v1/schedules/{name}", "readwrite +schedules/name, write +sagas/order", "{cron:'wrong',saga:{definition:'order'}}"),
        new("PUT /v1/schedules/{name}", "readwrite +schedules/name, write +workflows/w", "{cron:'wrong',workflow:{name:'w'}}"),
        new("GET /ui/api/keys?prefix=other&key=aw", "read k"),
    ];

    /// <summary>
    /// The cases share a node, so they must not delete what others use. An unknown parameter, or the empty message of an administrator's
    /// call, is refused only after the check of permissions.
    /// </summary>
    private static AccessCase Harmless(RouteCase sample) => sample switch
    {
        { Effect: Effect.Reads } => new(sample.Request, sample.Needs, sample.Body),
        { Way: ['/', ..], Effect: Effect.Data } => new(sample.Name, sample.Needs, sample.Body),
        { Way: ['/', ..] } => new(sample.Name, sample.Needs, sample.Needs is Root or Anyone ? "{}" : sample.Body),
        { Needs: Anyone } => new(sample.Name, sample.Needs),
        _ => new($"{sample.Name}?refused", sample.Needs, sample.Body),
    };
}
