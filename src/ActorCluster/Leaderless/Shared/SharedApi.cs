using System.Text.Json;
using ActorCluster.Core.Auth;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;
using static ActorCluster.Routing.AccessRule;
using static ActorCluster.Routing.RouteShapes;

namespace ActorCluster.Shared;

/// <summary><c>/v1/shared</c>: what this node reads and writes also when it is cut off from all others.</summary>
internal sealed class SharedApi(SharedData shared)
{
    private static readonly QueryParameter[] Level = [QueryParameter.OneOf("level", "one", "majority", "all"), "within"];

    /// <summary>A change responds with the value, so it also needs permission to read.</summary>
    public static void Declare(HttpRoutes<SharedApi> web)
    {
        web.Route("GET", "/v1/shared", api => api.NamesAsync, Local(Needs(KeyAccess.Read, "+shared/*")), Audited.No,
            new("listShared", "Lists the shared data", typeof(SharedNames)));
        web.Route("GET", "/v1/shared/counters/{name}", api => api.CounterAsync, Local(Needs(KeyAccess.Read, "+shared/{name}")), Audited.No,
            new("getCounter", "Reads a counter", typeof(CounterReply)) { Query = Level });
        web.Route("POST", "/v1/shared/counters/{name}", api => api.ChangeCounterAsync, Local(Needs(KeyAccess.ReadWrite, "+shared/{name}")),
            Audited.No,
            new("changeCounter", "Changes a counter", typeof(CounterReply), typeof(CounterBody)) { Query = Level, Statuses = [200, 202] });
        web.Route("GET", "/v1/shared/flags/{name}", api => api.FlagAsync, Local(Needs(KeyAccess.Read, "+shared/{name}")), Audited.No,
            new("getFlag", "Reads a flag", typeof(FlagReply)) { Query = Level });
        web.Route("POST", "/v1/shared/flags/{name}", api => api.EnableFlagAsync, Local(Needs(KeyAccess.ReadWrite, "+shared/{name}")),
            Audited.No,
            new("enableFlag", "Enables a flag", typeof(FlagReply)) { Query = Level, Statuses = [200, 202] });
        web.Route("GET", "/v1/shared/sets/{name}", api => api.SetAsync, Local(Needs(KeyAccess.Read, "+shared/{name}")), Audited.No,
            new("getSet", "Reads a set", typeof(SetReply)) { Query = Level });
        web.Route("POST", "/v1/shared/sets/{name}", api => api.ChangeSetAsync, Local(Needs(KeyAccess.ReadWrite, "+shared/{name}")),
            Audited.No,
            new("changeSet", "Changes a set", typeof(SetReply), typeof(SetBody)) { Query = Level, Statuses = [200, 202] });
        web.Route("GET", "/v1/shared/maps/{name}", api => api.MapAsync, Local(Needs(KeyAccess.Read, "+shared/{name}")), Audited.No,
            new("getMap", "Reads a map", typeof(MapReply)) { Query = Level });
        web.Route("POST", "/v1/shared/maps/{name}", api => api.ChangeMapAsync, Local(Needs(KeyAccess.ReadWrite, "+shared/{name}")),
            Audited.No,
            new("changeMap", "Changes a map", typeof(MapReply), typeof(MapBody)) { Query = Level, Statuses = [200, 202] });
    }

    /// <summary><c>GET /v1/shared</c></summary>
    public async Task NamesAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context);
        var names = await shared.NamesAsync(context.RequestAborted);
        var replies = names.Select(known => new RouteShapes.SharedName(Words.Of(known.Kind), known.Name));
        await HttpReplies.WriteAsync(context, new SharedNames([.. replies]));
    }

    /// <summary><c>GET /v1/shared/counters/{name}</c></summary>
    public Task CounterAsync(HttpContext context) =>
        ReadAsync(context, demand => shared.Counter(NameOf(context)).GetAsync(demand, context.RequestAborted));

    /// <summary><c>POST /v1/shared/counters/{name}</c>: <c>{"add": 5}</c>, or <c>{"add": -5}</c>.</summary>
    public Task ChangeCounterAsync(HttpContext context) => WriteAsync(context, async demand =>
    {
        var body = await JsonBodies.ReadObjectAsync(context, "add");
        return await shared.Counter(NameOf(context))
            .IncrementAsync(JsonBodies.Number(body, "add", null), demand, context.RequestAborted);
    });

    /// <summary><c>GET /v1/shared/flags/{name}</c></summary>
    public Task FlagAsync(HttpContext context) =>
        ReadAsync(context, demand => shared.Flag(NameOf(context)).GetAsync(demand, context.RequestAborted));

    /// <summary>
    /// <c>POST /v1/shared/flags/{name}</c>: enables it. A body that asks for anything else must not enable it, for that cannot be undone.
    /// </summary>
    public Task EnableFlagAsync(HttpContext context) => WriteAsync(context, async demand =>
    {
        if ((await JsonBodies.TextAsync(context)).AsSpan().Trim() is not ("" or "{}"))
        {
            throw new BadRequestException("a flag takes no body: the request enables it, for good");
        }

        return await shared.Flag(NameOf(context)).EnableAsync(demand, context.RequestAborted);
    });

    /// <summary><c>GET /v1/shared/sets/{name}</c></summary>
    public Task SetAsync(HttpContext context) =>
        ReadAsync(context, demand => shared.Set(NameOf(context)).GetAsync(demand, context.RequestAborted));

    /// <summary><c>POST /v1/shared/sets/{name}</c>: <c>{"add": ["a"], "remove": ["b"]}</c>, or one of them.</summary>
    public Task ChangeSetAsync(HttpContext context) => WriteAsync(context, async demand =>
    {
        var body = await JsonBodies.ReadObjectAsync(context, "add", "remove");
        return await shared.Set(NameOf(context))
            .ChangeAsync(Texts(body, "add"), Texts(body, "remove"), demand, context.RequestAborted);
    });

    /// <summary><c>GET /v1/shared/maps/{name}</c></summary>
    public Task MapAsync(HttpContext context) =>
        ReadAsync(context, demand => shared.Map(NameOf(context)).GetAsync(demand, context.RequestAborted));

    /// <summary><c>POST /v1/shared/maps/{name}</c>: <c>{"set": {"k": "v"}, "remove": ["l"]}</c>, or one of them.</summary>
    public Task ChangeMapAsync(HttpContext context) => WriteAsync(context, async demand =>
    {
        var body = await JsonBodies.ReadObjectAsync(context, "set", "remove");
        return await shared.Map(NameOf(context))
            .ChangeAsync(Entries(body, "set"), Texts(body, "remove"), demand, context.RequestAborted);
    });

    private static async Task ReadAsync<T>(HttpContext context, Func<SharedDemand, Task<SharedAnswer<T>>> read)
    {
        var answer = await read(DemandOf(context, SharedLevel.One));
        if (!answer.IsReached)
        {
            throw new ReadUnavailableException(
                $"only {Names(answer)} of {answer.Members} members answered in time; level=one reads what this node has");
        }

        await HttpReplies.WriteAsync(context, new { value = answer.Value, proof = ProofOf(answer) });
    }

    private static async Task WriteAsync<T>(HttpContext context, Func<SharedDemand, Task<SharedAnswer<T>>> write)
    {
        var answer = await write(DemandOf(context, SharedLevel.Majority));
        if (answer.IsReached)
        {
            await HttpReplies.WriteAsync(context, new { value = answer.Value, proof = ProofOf(answer) });
            return;
        }

        var note = $"only {Names(answer)} of {answer.Members} members confirmed it in time: "
            + "it is kept there and will spread; do not repeat it";
        await (context.Request.Query["level"].ToString().Length == 0
            ? HttpReplies.FailAsync(context, StatusCodes.Status504GatewayTimeout, Client.ErrorCodes.OutcomeUnknown, note)
            : HttpReplies.WriteAsync(context, new { value = answer.Value, note, proof = ProofOf(answer) }, StatusCodes.Status202Accepted));
    }

    private static SharedDemand DemandOf(HttpContext context, SharedLevel usual)
    {
        QueryParameters.AllowOnly(context, "level", "within");
        var (level, within) = (context.Request.Query["level"].ToString(), context.Request.Query["within"].ToString());
        return new SharedDemand(
            level.Length == 0 ? usual
                : Words.Find<SharedLevel>(level) ?? throw new BadRequestException($"level={level}: it must be one, majority or all"),
            within.Length == 0 ? null : ReadHeaders.Duration(within) ?? throw new BadRequestException($"within={within}: it must be a time such as 500ms or 2s"));
    }

    private static string NameOf(HttpContext context) => context.NameInPath("name");

    private static SharedProof ProofOf<T>(SharedAnswer<T> answer) =>
        new(Words.Of(answer.Level), Words.Of(answer.Reached), [.. answer.Nodes.Select(each => each.Name)], answer.Members);

    private static string Names<T>(SharedAnswer<T> answer) => answer.Nodes.Count == 0 ? "0" : string.Join(", ", answer.Nodes);

    private static List<string> Texts(JsonElement body, string name) => JsonBodies.Optional(body, name) switch
    {
        null => [],
        { ValueKind: JsonValueKind.Array } list => [.. list.EnumerateArray().Select(text => Text(text, name))],
        _ => throw new BadRequestException($"\"{name}\" must be a list of strings"),
    };

    private static Dictionary<string, string> Entries(JsonElement body, string name)
    {
        var entries = new Dictionary<string, string>(StringComparer.Ordinal);
        if (JsonBodies.Optional(body, name) is not { } given)
        {
            return entries;
        }

        if (given.ValueKind != JsonValueKind.Object)
        {
            throw new BadRequestException($"\"{name}\" must be an object with strings");
        }

        foreach (var property in given.EnumerateObject())
        {
            entries[JsonBodies.NameOf(property)] = Text(property.Value, name);
        }

        return entries;
    }

    private static string Text(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.String ? JsonBodies.TextOf(value, name) : throw new BadRequestException($"\"{name}\" must have strings only");
}
