using System.Diagnostics;
using System.Net.Mime;
using ActorCluster.Access;
using ActorCluster.Events;
using ActorCluster.Machine.Wire;
using ActorCluster.Routing;
using ActorCluster.Telemetry;
using Akka.Event;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace ActorCluster.Http;

/// <summary>Answers the HTTP routes. Failures that travel as exceptions to this edge become responses with their reason in JSON.</summary>
internal static class HttpEndpoint
{
    public static async Task AnswerAsync(HttpContext context, HttpRoute route, RequestTarget target)
    {
        var began = Stopwatch.GetTimestamp();
        var replica = target.Served;
        context.Features.Set(target);
        context.Features.Set(replica.Uploads);
        if (HttpMethods.IsGet(context.Request.Method))
        {
            context.Response.Headers.CacheControl = "no-store";
        }

        RequestOutcome? outcome = null;
        using var span = RequestSpans.BeginHttp(context);
        try
        {
            await RequestGuard.PassHttpAsync(context, route, target, admitted => HandleAsync(admitted, route, target));
        }
        catch (Exception e) when (context.RequestAborted.IsCancellationRequested || e.GetBaseException() is ConnectionAbortedException)
        {
            outcome = RequestOutcome.Canceled;
            EndCanceled(context);
        }
        catch (Exception e)
        {
            await FailAsync(context, e, replica.MaxCommandBytes, replica.Log);
        }
        finally
        {
            RequestSpans.EndHttp(span, context);
            if (route.IsMeasured && !IsAsLongAsCallerLikes(context))
            {
                replica.Metrics.Http[outcome ?? OutcomeOf(context)].Record(Stopwatch.GetElapsedTime(began));
            }
        }
    }

    /// <summary>ASP.NET answers without a body if no route takes a request.</summary>
    public static async Task ExplainMissingRouteAsync(HttpContext context, RequestDelegate next)
    {
        await next(context);
        var request = context.Request;
        var response = context.Response;
        if (context.GetEndpoint() is not RouteEndpoint)
        {
            response.Headers.CacheControl = "no-store";
            await (response.StatusCode == StatusCodes.Status405MethodNotAllowed
                ? HttpReplies.FailAsync(
                    context, response.StatusCode, "invalid", $"{request.Path} takes {response.Headers.Allow}, and no {request.Method}")
                : HttpReplies.FailAsync(context, StatusCodes.Status404NotFound, "not_found", $"there is no route {request.Path}"));
        }
    }

    /// <summary>Answers a failure, and logs it if it is the node's mistake.</summary>
    internal static Task FailAsync(HttpContext context, Exception failure, int maxBytes, ILoggingAdapter log)
    {
        var (status, code, error) = Explain(failure, context, maxBytes);
        if (status == StatusCodes.Status500InternalServerError)
        {
            log.Error(failure, "{0} {1} failed", context.Request.Method, context.Request.Path);
        }

        if (context.Response.HasStarted)
        {
            context.Abort(); // A part of an answer must not look like a whole one.
            return Task.CompletedTask;
        }

        return HttpReplies.FailAsync(context, status, code, error);
    }

    private static async Task HandleAsync(HttpContext context, HttpRoute route, RequestTarget target)
    {
        try
        {
            if (route.About is { IsStrict: true } about && context.Request.QueryString.HasValue)
            {
                if (about.IsRead)
                {
                    QueryParameters.RefuseReadHeaders(context);
                }

                QueryParameters.AllowOnly(context, [.. about.Query.Select(parameter => parameter.Name)]);
            }

            await target.Served.HandlerOf(route)(context);
        }
        catch (CommandFailedException failed)
        {
            await HttpReplies.FailAsync(context, new Failure { Code = failed.Code, Message = failed.Message });
        }
        catch (EventsRemovedException removed)
        {
            var problem = new Problem(removed.Message, "compacted", StatusCodes.Status410Gone) { FirstOffset = removed.First.Value };
            await HttpReplies.FailAsync(context, problem);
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
        else if (context.Response.ContentType != MediaTypeNames.Text.EventStream)
        {
            context.Abort();
        }
    }

    /// <summary>The duration of a stream or a wait says nothing about the node.</summary>
    private static bool IsAsLongAsCallerLikes(HttpContext context) =>
        context.Response.ContentType?.StartsWith(MediaTypeNames.Text.EventStream, StringComparison.Ordinal) == true
        || (context.Features.Get<AskedWait>() is not null && OutcomeOf(context) != RequestOutcome.Failed);

    private static RequestOutcome OutcomeOf(HttpContext context) => context.Response.StatusCode switch
    {
        _ when context.RequestAborted.IsCancellationRequested => RequestOutcome.Canceled,
        StatusCodes.Status429TooManyRequests or >= StatusCodes.Status500InternalServerError => RequestOutcome.Failed,
        >= StatusCodes.Status400BadRequest => RequestOutcome.Refused,
        _ => RequestOutcome.Ok,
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
        _ => (StatusCodes.Status500InternalServerError, "internal",
            $"the node has failed to answer, and its log says where: {failure.GetType().Name}: {failure.Message}"),
    };
}
