using System.Text.Json;
using ActorCluster.Auth;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Sagas;
using ActorCluster.Modules;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Core.Auth.KeyAccess;
using static ActorCluster.Modules.NamedPermissions;

namespace ActorCluster.Http.Routing;

/// <summary>
/// The permissions that HTTP routes need. Topics, sagas and the rest have names among the keys, such as <c>+topics/orders</c>, so that
/// etcd's roles and tools serve them too.
/// </summary>
internal static class RouteChecks
{
    /// <summary>For a member of the route's consumer group.</summary>
    public static AccessRule OfGroup { get; } =
        AccessRule.Request(ValueTask (caller, context) => CheckGroupAsync(caller, Route(context, "topic"), Route(context, "group")));

    /// <param name="access">What the route does.</param>
    /// <param name="name">To what. <c>{x}</c> stands for a value of the route, a last <c>*</c> for every ending.</param>
    public static AccessRule Needs(KeyAccess access, string name)
    {
        var parts = name.TrimEnd('*').Split('{', '}');
        return AccessRule.Request((caller, context) =>
        {
            var filled = string.Concat(parts.Select((part, i) => i % 2 == 0 ? part : Route(context, part)));
            caller.Require(access, name.EndsWith('*') ? AllUnder(filled) : Named(filled));
        });
    }

    /// <summary>By the definition of the saga <c>{id}</c>. A missing one may get any definition before the route runs.</summary>
    public static AccessRule OfSaga(KeyAccess access) => AccessRule.Request(async ValueTask (caller, context) =>
    {
        var found = await caller.AskAsync(new SagaQuery(Route(context, "id"))) as SagaQueryResult;
        if (found is null && !caller.Grants.Allow(access, SagasOf(null)))
        {
            throw AccessRefusedException.NotFound($"there is no saga '{Route(context, "id")}'");
        }

        caller.Require(access, SagasOf(found?.Saga.Definition));
    });

    /// <summary>For a gRPC call: one permission covers the events, snapshots and leases of a store of persistent actors.</summary>
    public static AccessRule OfStore<T>(KeyAccess access, Func<T, string> store)
        where T : Google.Protobuf.IMessage<T>, new() =>
        AccessRule.Call<T>((caller, call) => caller.Require(access, Named($"+actors/{store(call)}")));

    /// <summary>The query itself checks the permissions for single tables.</summary>
    public static void CheckQuery(Caller caller, HttpContext context)
    {
        if (!caller.Grants.AllowReadingAny(AllUnder("+queries/")))
        {
            caller.Require(Read, Named("+queries"));
        }
    }

    public static void CheckTopicPrefix(Caller caller, HttpContext context) =>
        caller.Require(Read, AllUnder($"+topics/{context.Request.Query["prefix"]}"));

    public static void CheckSagaList(Caller caller, HttpContext context) =>
        caller.Require(Read, SagasOf(context.Request.Query["definition"].ToString()));

    /// <summary>Steps act in the cluster's name, so only root may say more than which known definition gets which input.</summary>
    public static async ValueTask CheckSagaStartAsync(Caller caller, HttpContext context)
    {
        var body = await PeekAsync(context, JsonBodies.ReadAsync);
        if (JsonBodies.Optional(body, "definition") is { ValueKind: JsonValueKind.String } && JsonBodies.Optional(body, "like") is null)
        {
            caller.Require(context.Request.Query.ContainsKey("wait") ? ReadWrite : Write, SagasOf(JsonBodies.Text(body, "definition")));
        }
        else
        {
            caller.RequireRoot();
        }
    }

    public static async ValueTask CheckBatchesAsync(Caller caller, HttpContext context)
    {
        foreach (var batch in await PeekAsync(context, EventBodies.ReadBatchesAsync))
        {
            caller.Require(Write, Named($"+topics/{batch.Topic}"));
        }
    }

    public static async ValueTask CheckCommandAsync(Caller caller, HttpContext context)
    {
        foreach (var operation in CommandsApi.Parse(await PeekAsync(context, JsonBodies.TextAsync)).Operations)
        {
            await caller.AuthorizeAsync(operation);
        }
    }

    public static async ValueTask CheckCommitAsync(Caller caller, HttpContext context)
    {
        var commit = await PeekAsync(context, Http.Commits.CommitRequest.ReadAsync);
        await KeyPermissions.CheckTxnAsync(caller, new() { Compare = { commit.Conditions }, Success = { commit.Writes } });
        if (commit.Delivery is { } delivery)
        {
            await CheckGroupAsync(caller, delivery.Topic, delivery.Group);
        }

        foreach (var batch in commit.Batches)
        {
            caller.Require(Write, Named($"+topics/{batch.Topic}"));
        }

        foreach (var condition in commit.StreamConditions)
        {
            caller.Require(Read, Named($"+topics/{condition.Topic}"));
        }

        foreach (var start in commit.Starts)
        {
            caller.Require(Write, SagasOf(start.Definition));
        }

        foreach (var start in commit.WorkflowStarts)
        {
            caller.Require(Write, ActorCluster.Workflows.WorkflowPermissions.Of(start.Name));
        }
    }

    /// <summary>Reads a body as its route will, and leaves it for the route.</summary>
    public static async Task<T> PeekAsync<T>(HttpContext context, Func<HttpContext, Task<T>> read)
    {
        context.Request.EnableBuffering(bufferThreshold: int.MaxValue);
        var body = await read(context);
        context.Request.Body.Position = 0;
        return body;
    }

    private static string Route(HttpContext context, string name) =>
        context.Request.RouteValues[name] as string ?? throw new InvalidOperationException($"the route has no value {name}");
}
