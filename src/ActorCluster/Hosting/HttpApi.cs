using System.Diagnostics;
using ActorCluster.Http.Routing;
using ActorCluster.Machine;
using ActorCluster.Telemetry;
using Akka.Event;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.Routing;
using static ActorCluster.Http.RouteShapes;
using static ActorCluster.Http.Routing.AccessRule;
using static ActorCluster.Http.Routing.RouteChecks;

namespace ActorCluster.Http;

/// <summary>Everything that is served over HTTP, at the HTTP address and, over HTTP/2, at the client address.</summary>
internal static class HttpApi
{
    /// <summary>Maps every route of <paramref name="replica"/>.</summary>
    public static void Map(WebApplication web, Replica replica)
    {
        web.Use((context, next) => IsGrpc(context) ? next(context) : AnswerAsync(context, next, replica));
        MapRoutes(web, replica);
        OpenApiDocument.Map(web, hasGateway: true);

        // Not under an application's path: it may have routes of these names.
        web.MapProbe("/health", new HealthApi(replica).HealthAsync, Anyone,
            new("getHealth", "Health, as etcd reports it", typeof(HealthReply))
            {
                Query = [new("serializable", typeof(bool)), "exclude"],
                Statuses = [200, 503],
            });
        web.MapProbe("/version", HealthApi.VersionAsync, Anyone,
            new("getVersion", "The version of etcd's interface", typeof(VersionReply)));
    }

    /// <summary>The same under a path of an application's, which answers everything else in its own way.</summary>
    public static RouteGroupBuilder MapUnder(IEndpointRouteBuilder application, string prefix, Replica replica)
    {
        // A cache of the application's would give stale reads, and give them to callers without a login.
        var routes = application.MapGroup(prefix).WithMetadata(new OutputCacheAttribute { NoStore = true });
        MapRoutes(routes, replica);
        OpenApiDocument.Map(routes, hasGateway: false);
        ((IEndpointConventionBuilder)routes).Finally(endpoint =>
        {
            var answer = endpoint.RequestDelegate!;
            endpoint.RequestDelegate = context => AnswerAsync(context, answer, replica);
        });
        return routes;
    }

    private static Task AnswerAsync(HttpContext context, RequestDelegate next, Replica replica)
    {
        context.Features.Set(replica.Node.Uploads);
        if (HttpMethods.IsGet(context.Request.Method))
        {
            context.Response.Headers.CacheControl = "no-store";
        }

        return AnswerFailuresAsync(context, next, replica.Settings.Requests.MaxBytes, replica.System.Log, replica.Metrics.Http);
    }

    private static void MapRoutes(IEndpointRouteBuilder web, Replica replica)
    {
        var health = new HealthApi(replica);
        web.MapProbe("/livez", health.LiveAsync, Anyone,
            new("isLive", "Responds while the process runs", typeof(string)));
        web.MapProbe("/readyz", health.ReadyAsync, Anyone,
            new("isReady", "Returns 200 if a linearizable read works through this node", typeof(string)));
        web.MapProbe("/status", health.StatusAsync, Local(AnyUser) with { IsDiagnosis = true },
            new("getStatus", "Shows this node's own view", typeof(StatusReply)));
        web.MapProbe("/metrics", new MetricsApi(replica).ReadAsync, Anyone,
            new("getMetrics", "Metrics for Prometheus", typeof(string)));
        EventRoutes.Map(web, replica);
        SagaRoutes.Map(web, new SagasApi(replica));
        Workflows.WorkflowRoutes.Map(web, new Workflows.WorkflowsApi(replica));
        new Workflows.SubscriptionsApi(replica).Map(web);
        new Schedules.SchedulesApi(replica).Map(web);
        new RegistersApi(replica).Map(web);
        new ReadModelsApi(replica).Map(web);
        new SharedApi(replica).Map(web);
        new BreakersApi(replica).Map(web);
        new Time.TimeApi(replica).Map(web);
        new Spaces.SpacesApi(replica).Map(web);
        new Spaces.ForwardsApi(replica).Map(web);
        web.Route("POST", "/v1/commands", new CommandsApi(replica).ExecuteAsync, Request(CheckCommandAsync),
            new("executeCommand", "Runs several operations: all or none", typeof(Machine.Wire.Answer), typeof(Machine.Wire.Command)));
    }

    /// <summary>Load balancers and monitors often ask with HEAD.</summary>
    private static void MapProbe(
        this IEndpointRouteBuilder web, string path, RequestDelegate answer, AccessRule access, RouteDescription about)
    {
        web.Route("GET", path, answer, access, about);
        web.MapMethods(path, [HttpMethods.Head], answer).WithMetadata(access);
    }

    /// <summary>Failures that travel as exceptions to this edge become answers here: every one has its reason in JSON.</summary>
    /// <param name="context">The request.</param>
    /// <param name="next">Answers it.</param>
    /// <param name="maxBytes">The largest command.</param>
    /// <param name="log">Told of mistakes of the node.</param>
    /// <param name="durations">Told how long it took.</param>
    internal static async Task AnswerFailuresAsync(
        HttpContext context, RequestDelegate next, int maxBytes, ILoggingAdapter log, RequestDurations durations)
    {
        var began = Stopwatch.GetTimestamp();
        RequestOutcome? outcome = null;
        using var span = RequestSpans.BeginHttp(context);
        try
        {
            await next(context);
            await TellOfNoRouteAsync(context);
        }
        catch (Exception e) when (context.RequestAborted.IsCancellationRequested || e.GetBaseException() is ConnectionAbortedException)
        {
            outcome = RequestOutcome.Canceled;
            EndCanceled(context);
        }
        catch (Exception e)
        {
            var (status, code, error) = Explain(e, context, maxBytes);
            if (status == StatusCodes.Status500InternalServerError)
            {
                log.Error(e, "{0} {1} failed", context.Request.Method, context.Request.Path);
            }

            if (context.Response.HasStarted)
            {
                context.Abort(); // A part of an answer must not look like a whole one.
                return;
            }

            await HttpReplies.FailAsync(context, status, code, error);
        }
        finally
        {
            RequestSpans.EndHttp(span, context);
            if (IsCounted(context))
            {
                durations[outcome ?? OutcomeOf(context)].Record(Stopwatch.GetElapsedTime(began));
            }
        }
    }

    /// <summary>Mostly the client has gone. After a time-out of the application's it has not, and must not see a success.</summary>
    private static void EndCanceled(HttpContext context)
    {
        if (!context.Response.HasStarted)
        {
            var response = context.Response;
            (response.StatusCode, response.ContentType, response.ContentLength) = (StatusCodes.Status504GatewayTimeout, null, null);
        }
        else if (context.Response.ContentType != EventStream.MediaType)
        {
            context.Abort();
        }
    }

    /// <summary>gRPC's services have their own way to tell of failures.</summary>
    private static bool IsGrpc(HttpContext context) => context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>() is not null;

    /// <summary>Probes and scrapes are no clients' work, and a stream or a wait takes as long as its caller likes.</summary>
    private static bool IsCounted(HttpContext context) =>
        context.Request.Path.Value?.Contains("/v1/", StringComparison.Ordinal) == true
        && context.Response.ContentType?.StartsWith("text/event-stream", StringComparison.Ordinal) != true
        && (context.Features.Get<AskedWait>() is null || OutcomeOf(context) == RequestOutcome.Failed);

    private static RequestOutcome OutcomeOf(HttpContext context) => context.Response.StatusCode switch
    {
        _ when context.RequestAborted.IsCancellationRequested => RequestOutcome.Canceled,
        StatusCodes.Status429TooManyRequests or >= StatusCodes.Status500InternalServerError => RequestOutcome.Failed,
        >= StatusCodes.Status400BadRequest => RequestOutcome.Refused,
        _ => RequestOutcome.Ok,
    };

    /// <summary>ASP.NET answers what no route takes without a body.</summary>
    private static Task TellOfNoRouteAsync(HttpContext context) =>
        context.Response.HasStarted || context.Response.ContentType is not null ? Task.CompletedTask : context.Response.StatusCode switch
        {
            StatusCodes.Status404NotFound => HttpReplies.FailAsync(
                context, StatusCodes.Status404NotFound, "not_found", $"there is no route {context.Request.Path}"),
            StatusCodes.Status405MethodNotAllowed => HttpReplies.FailAsync(
                context, StatusCodes.Status405MethodNotAllowed, "invalid", $"{context.Request.Path} takes {context.Response.Headers.Allow}, and no {context.Request.Method}"),
            _ => Task.CompletedTask,
        };

    private static (int Status, string Code, string Error) Explain(Exception failure, HttpContext context, int maxBytes) => failure switch
    {
        BadRequestException { Status: StatusCodes.Status429TooManyRequests } e => (e.Status, "too_many_requests", e.Message),
        BadRequestException { Status: StatusCodes.Status413PayloadTooLarge } e => (e.Status, "too_large", e.Message),
        BadRequestException e => (e.Status, "invalid", e.Message),
        BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge } e
            when context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize is { } limit && limit < maxBytes =>
            (e.StatusCode, "too_large", $"the body is too large; the application's server takes {limit} bytes"),
        BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge } e =>
            (e.StatusCode, "too_large", $"the body is too large; actorcluster.requests.max-bytes allows commands of {maxBytes} bytes"),
        BadHttpRequestException e => (e.StatusCode, "invalid", e.Message),
        ReadUnavailableException e => (StatusCodes.Status503ServiceUnavailable, "unavailable", e.Message),
        _ => (StatusCodes.Status500InternalServerError, "internal", $"the node has failed to answer, and its log says where: {failure.GetType().Name}: {failure.Message}"),
    };
}
