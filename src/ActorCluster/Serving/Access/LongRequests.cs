using System.Net.Mime;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Http;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Access;

/// <summary>Ends HTTP streams and waits with a reason when their caller loses a permission, or their server or replica stops.</summary>
internal static class LongRequests
{
    /// <summary>A request that is just being answered can finish in this time.</summary>
    private static readonly TimeSpan GraceAtStop = TimeSpan.FromMilliseconds(200);

    /// <summary>Such requests are many and mostly short, so permissions are looked at only after <paramref name="authChanged"/>.</summary>
    public static async Task AnswerAsync(HttpContext context, AccessRule rule, Task authChanged, RequestDelegate next)
    {
        var aborted = context.RequestAborted;
        var target = RequestTarget.Of(context);
        using var stop = target.LinkToStop(CancellationToken.None);
        var stopping = rule.AnswersAtStop ? CancellationToken.None : stop.Token;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        using var atStop = stopping.UnsafeRegister(static ended => ((CancellationTokenSource)ended!).CancelAfter(GraceAtStop), ended);
        context.RequestAborted = ended.Token;
        try
        {
            var answer = next(context);
            if (await Task.WhenAny(answer, context.Features.Get<Caller>()?.WhenOutdated ?? authChanged) != answer)
            {
                await Task.WhenAny(answer, target.Served.Gate.GuardStreamAsync(context, ended.Token));
                await ended.CancelAsync();
            }

            await answer;
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested && !aborted.IsCancellationRequested)
        {
            context.RequestAborted = aborted;
            var reason = stopping.IsCancellationRequested ? "this node stops" : target.Served.Gate.WhyGuardEnded(context);
            await EndAsync(context, rule, reason);
        }
        finally
        {
            context.RequestAborted = aborted;
        }
    }

    private static Task EndAsync(HttpContext context, AccessRule rule, string reason)
    {
        if (!context.Response.HasStarted && rule.IsStream is null)
        {
            var message = $"{reason}; the request may have taken effect: ask again";
            return HttpReplies.FailAsync(context, StatusCodes.Status504GatewayTimeout, ErrorCodes.OutcomeUnknown, message);
        }

        if (context.Response.HasStarted && context.Response.ContentType == MediaTypeNames.Text.EventStream)
        {
            // Not flushed here: the client may not be reading.
            Encoding.UTF8.GetBytes($": {reason}\n\n", context.Response.BodyWriter);
        }
        else
        {
            context.Abort(); // A browser's EventSource comes back after this, but not after an error status.
        }

        return Task.CompletedTask;
    }
}
