using ActorCluster.Core.StateMachine;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Upkeep;

/// <summary><c>POST /v1/time/reset</c>: sets the log's time back to the members' clocks.</summary>
internal sealed class TimeApi(IReplica log, TimeProvider time)
{
    private const long MaxCallerDifferenceMs = 60_000;

    public static void Declare(HttpRoutes<TimeApi> web) => web.Strict(
        "POST", "/v1/time/reset", api => api.ResetAsync, AccessRule.Root, Audited.As("time.reset"),
        new("resetTime", "Sets the log's time back to the members' clocks", typeof(TimeResetReply), typeof(TimeResetRequest)));

    private async Task ResetAsync(HttpContext context)
    {
        var body = await JsonBodies.ReadObjectAsync(context, "nowUnixMs");
        var callerUnixMs = JsonBodies.Number(body, "nowUnixMs", 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());

        // After this read the node has heard the leader's time.
        await log.CatchUpAsync(Consistency.Linearizable, context.RequestAborted);
        var now = time.GetUtcNow();
        if (Math.Abs(now.ToUnixTimeMilliseconds() - callerUnixMs) > MaxCallerDifferenceMs)
        {
            // A reset to a time that is too early would expire events once the clocks are right.
            var problem = $"the members' clocks show {now:u}, but yours shows {DateTimeOffset.FromUnixTimeMilliseconds(callerUnixMs):u}";
            await HttpReplies.FailAsync(context, StatusCodes.Status409Conflict, "conflict", $"{problem}: correct the clocks first");
            return;
        }

        var command = CommandBytes.Of(now, TimeKinds.ToWire(new ResetTime(now.ToUnixTimeMilliseconds())));
        var answer = (await log.ExecuteAsync(command, context.RequestAborted)).EnsureSuccess();
        await HttpReplies.WriteAsync(context, new TimeResetReply(now, ((TimeWasReset)answer.Results[0].Local!).SetBackMs));
    }

    /// <param name="NowUnixMs">The caller's own time, which must confirm the members' clocks.</param>
    internal sealed record TimeResetRequest(long NowUnixMs);

    internal sealed record TimeResetReply(DateTimeOffset Now, long SetBackMs);
}
