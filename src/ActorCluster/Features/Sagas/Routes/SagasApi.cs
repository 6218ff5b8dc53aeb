using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Core.Sagas;
using ActorCluster.Http;
using ActorCluster.Machine.Wire;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Sagas.Routes;

/// <summary>Sagas over HTTP.</summary>
internal sealed class SagasApi(IReplica replica, SagaService sagas, TimeProvider clock)
{
    /// <summary>The most sagas that one answer lists.</summary>
    public const int LargestLimit = 10_000;

    private const int DefaultLimit = 100;

    private const int PageBytes = 16 << 20;

    private static readonly TimeSpan s_longestWait = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_waitAtStop = TimeSpan.FromMilliseconds(500);

    private DateTimeOffset Now => clock.GetUtcNow();

    private SagaInterventions Interventions => sagas.Interventions;

    /// <summary>
    /// <c>POST /v1/sagas?wait=</c>: {"id"?, "definition": a name or a definition, "input"?}, or {"id"?, "like": an earlier saga, "input"?}.
    /// Both can have "version", and "delay" or "startAt".
    /// </summary>
    public async Task StartAsync(HttpContext context)
    {
        var body = await JsonBodies.ReadAsync(context);
        var key = JsonBodies.Optional(body, "id") is null ? context.Request.Headers["Idempotency-Key"].ToString() : null;
        var id = key is null ? JsonBodies.Text(body, "id") : NewId(body, key);
        var wait = QueryParameters.Duration(context, "wait", s_longestWait);
        var ignored = IgnoredNames.InQuery(context, "wait")
            .Concat(IgnoredNames.InBody(body, "id", "definition", "like", "input", "version", "delay", "startAt"));
        var input = JsonBodies.Optional(body, "input")?.GetRawText();
        var answer = JsonBodies.Optional(body, "like") is not null
            ? await StartLikeAsync(context, body, id, input)
            : await StartAsync(context, body, id, input ?? "{}");
        if (answer.Failure is { } failure)
        {
            if (failure.Code == Failure.Types.Code.Conflict && key is { Length: > 0 })
            {
                failure = new Failure(failure) { Message = $"{failure.Message}; here the header Idempotency-Key decides the id" };
            }

            await HttpReplies.FailAsync(context, failure);
        }
        else if (wait is { } time
            && await WaitAsync(context, id, time, isHere: true) is { Result: SagaQueryResult { Saga: { } saga } } found)
        {
            context.Response.StatusCode = StatusCodes.Status201Created;
            await HttpReads.WriteAsync(context, found, SagaJson.Of(saga).WithWarnings(ignored));
        }
        else
        {
            await HttpReplies.WriteAsync(context, new JsonObject { ["id"] = id }.WithWarnings(ignored), StatusCodes.Status201Created);
        }
    }

    private Task<Answer> StartLikeAsync(HttpContext context, JsonElement body, string id, string? input) =>
        JsonBodies.Optional(body, "definition") is null
            ? sagas.StartLikeAsync(
                id, JsonBodies.Text(body, "like"), input, SagaRequests.StartOptions(body, Now), context.RequestAborted)
            : throw new BadRequestException("the body has \"like\" and \"definition\": a saga like an earlier one has its definition");

    private Task<Answer> StartAsync(HttpContext context, JsonElement body, string id, string input)
    {
        // A text is always a name, whatever it holds: a definition of the caller's own needs other permissions.
        var options = SagaRequests.StartOptions(body, Now);
        return JsonBodies.Optional(body, "definition") switch
        {
            { ValueKind: JsonValueKind.String } name =>
                sagas.StartNamedAsync(id, JsonBodies.TextOf(name, "definition"), input, options, context.RequestAborted),
            { ValueKind: JsonValueKind.Object } json => sagas.StartAsync(
                id, Encoding.UTF8.GetBytes(json.GetRawText()), input, options, context.RequestAborted),
            _ => throw new BadRequestException("the body needs \"definition\": the name of one, or one itself"),
        };
    }

    /// <summary>A name for a saga that has none. Fields that are not known are ignored, but a mistyped id would start a new saga at each retry.</summary>
    private static string NewId(JsonElement body, string idempotencyKey)
    {
        if (body.ValueKind == JsonValueKind.Object && body.EnumerateObject().Select(JsonBodies.NameOf).FirstOrDefault(MeansId) is { } name)
        {
            throw new BadRequestException($"the body has \"{PlainText.OneLine(name)}\" and no \"id\": name the saga in \"id\"");
        }

        return idempotencyKey.Length == 0
            ? Guid.CreateVersion7().ToString("N")
            : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(idempotencyKey)).AsSpan(0, 16));

        static bool MeansId(string name) => name != "id" && name.Replace("_", "").Replace("-", "").ToUpperInvariant() is "ID" or "SAGAID";
    }

    /// <summary><c>GET /v1/sagas?status=&amp;definition=&amp;limit=&amp;after=</c>: the newest first, and where the next page begins.</summary>
    public async Task ListAsync(HttpContext context)
    {
        var word = context.Request.Query["status"].ToString();
        SagaStatus? status = word.Length == 0 ? null
            : Enum.TryParse<SagaStatus>(word, ignoreCase: true, out var parsed) && Enum.IsDefined(parsed) ? parsed
            : throw new BadRequestException($"status is '{word}'; it must be running, compensating, completed, compensated or stuck");
        var limitText = context.Request.Query["limit"].ToString();
        var limit = limitText.Length == 0 ? DefaultLimit
            : int.TryParse(limitText, out var number) && number is >= 1 and <= LargestLimit ? number
            : throw new BadRequestException($"limit is '{limitText}'; it must be a whole number from 1 to {LargestLimit}");
        var after = context.Request.Query["after"].ToString();
        var query = new SagasQuery(status, limit)
        {
            MaxBytes = PageBytes,
            IsNewestFirst = true,
            After = after.Length == 0 ? null : after,
        };
        var answer = await replica.ReadAsync(context, SagaRequests.Filtered(query, context, Now));
        if (answer.Result is not SagasQueryResult page)
        {
            await HttpReplies.FailAsync(context, answer.Rejection!);
            return;
        }

        var ignored = IgnoredNames.InQuery(
            context, "status", "definition", "version", "waiting", "prefix", "parent", "since", "until", "limit", "after");
        await HttpReads.WriteAsync(context, answer, new JsonObject
        {
            ["sagas"] = new JsonArray([.. page.Sagas.Select(SagaJson.Of)]),
            ["next"] = page.Next,
        }.WithWarnings(ignored));
    }

    /// <summary>
    /// <c>POST /v1/sagas/{id}/retry?undone=</c>: a stuck saga goes on, and one that waits for its next attempt makes it; with the step that
    /// somebody has undone by hand, a stuck one goes on without that step.
    /// </summary>
    public async Task RetryAsync(HttpContext context)
    {
        var undone = context.Request.Query["undone"];
        var answer = undone.Count == 0
            ? await Interventions.RetryAsync(IdOf(context), context.RequestAborted)
            : await Interventions.MarkUndoneAsync(IdOf(context), undone.ToString(), context.RequestAborted);
        await MovedAsync(context, answer, IgnoredNames.InQuery(context, "undone"));
    }

    /// <summary><c>POST /v1/sagas/{id}/skip?step=</c>: somebody has done the step by hand, or undone it; the body is its output, JSON or nothing.</summary>
    public async Task SkipAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context, "step", "action");
        var isOfAction = QueryParameters.Flag(context.Request, "action");
        var step = RequiredName(context, "step", "step");
        var output = (await JsonBodies.TextAsync(context)).Trim();
        await MovedAsync(context, await Interventions.SkipAsync(IdOf(context), step, output, isOfAction, context.RequestAborted));
    }

    /// <summary><c>POST /v1/sagas/{id}/cancel?reason=</c>: a running saga is undone.</summary>
    public async Task CancelAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context, "reason");
        await MovedAsync(
            context, await Interventions.CancelAsync(IdOf(context), context.Request.Query["reason"], context.RequestAborted));
    }

    /// <summary><c>POST /v1/sagas/{id}/signal?name=</c>: the body is the signal's data, JSON or nothing.</summary>
    public async Task SignalAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context, "name");
        var name = RequiredName(context, "name", "signal");
        var data = await JsonBodies.TextAsync(context);
        await MovedAsync(context, await Interventions.SignalAsync(IdOf(context), name, data, context.RequestAborted));
    }

    /// <summary><c>POST /v1/sagas/{id}/mend</c>: {"step" and "url", or "input", or all three}.</summary>
    public async Task MendAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context);
        var body = await JsonBodies.ReadObjectAsync(context, "step", "url", "input");
        var mend = new SagaMend
        {
            Step = SagaRequests.OptionalText(body, "step"),
            Url = SagaRequests.OptionalText(body, "url"),
            Input = JsonBodies.Optional(body, "input")?.GetRawText(),
        };
        await MovedAsync(context, await Interventions.MendAsync(IdOf(context), mend, context.RequestAborted));
    }

    /// <summary><c>DELETE /v1/sagas/{id}</c>: a completed or compensated saga is forgotten.</summary>
    public async Task DeleteAsync(HttpContext context)
    {
        QueryParameters.AllowOnly(context);
        await MovedAsync(context, await sagas.DeleteAsync(IdOf(context), context.RequestAborted));
    }

    /// <summary><c>GET /v1/sagas/{id}?wait=</c>: with a duration, once it has ended or that time is over.</summary>
    public async Task ShowAsync(HttpContext context)
    {
        var id = IdOf(context);
        var answer = QueryParameters.Duration(context, "wait", s_longestWait) is { } wait ? await WaitAsync(context, id, wait) : null;
        answer ??= await replica.ReadAsync(context, new SagaQuery(id));
        if (answer.Result is SagaQueryResult { Saga: { } saga })
        {
            await HttpReads.WriteAsync(context, answer, SagaJson.Of(saga).WithWarnings(IgnoredNames.InQuery(context, "wait")));
        }
        else
        {
            await HttpReplies.FailAsync(context, StatusCodes.Status404NotFound, "not_found", $"there is no saga '{id}'");
        }
    }

    /// <summary><c>GET /v1/schemas/saga.json</c>: the schema of definitions in JSON, for editors.</summary>
    public static async Task SchemaAsync(HttpContext context)
    {
        context.Response.ContentType = "application/schema+json";
        await using var schema = typeof(SagasApi).Assembly.GetManifestResourceStream("saga.schema.json")!;
        await schema.CopyToAsync(context.Response.Body, context.RequestAborted);
    }

    private static string IdOf(HttpContext context) => context.NameInPath("id");

    private static string RequiredName(HttpContext context, string parameter, string what) =>
        context.Request.Query[parameter].ToString() is { Length: > 0 } name
            ? name
            : throw new BadRequestException($"name the {what}: ?{parameter}=NAME");

    private static Task MovedAsync(HttpContext context, Answer answer, params IEnumerable<string> warnings)
    {
        var moved = answer.EnsureSuccess().Results[0].SagaAdvanced;
        var status = moved.Status.ToLowerInvariant();
        var reply = new JsonObject { ["id"] = IdOf(context), ["status"] = status }.WithWarnings(warnings);
        return Changes.WriteAsync(context, reply, moved.IsUnchanged ? $"the saga is {status}, and there was nothing to do" : null);
    }

    /// <summary>The saga once it has ended or the time is over; null where nobody can say: then it is as if nobody had waited.</summary>
    private async Task<ReadAnswer?> WaitAsync(HttpContext context, string id, TimeSpan wait, bool isHere = false)
    {
        Uploads.End(context);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        over.CancelAfter(AskedWait.Note(context, wait));
        using var stopping = RequestTarget.Of(context).LinkToStop(CancellationToken.None);
        using var atStop = stopping.Token.Register(() => over.CancelAfter(s_waitAtStop));
        try
        {
            try
            {
                await (isHere ? sagas.WhenEndedHereAsync(id, over.Token) : sagas.WhenEndedAsync(id, over.Token));
            }
            catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
            {
                // It goes on; the answer says where it is.
            }

            return await replica.ReadAsync(context, new SagaQuery(id));
        }
        catch (ReadUnavailableException)
        {
            return null;
        }
    }
}
