using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Repair;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Routing;
using Akka.Event;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Upkeep;

/// <summary>Lists the events whose only copy is damaged, and gives them up.</summary>
internal sealed class LossApi(IReplica log, NodeView view, INodeDisk disk, TimeProvider time, ILoggingAdapter logger)
{
    public static void Declare(HttpRoutes<LossApi> web)
    {
        web.Strict(
            "GET", "/v1/losses", api => api.ListAsync, AccessRule.Root, Audited.No,
            new("listLosses", "Lists the events whose only copy is damaged", typeof(LossesReply)));
        web.Strict(
            "POST", "/v1/losses/accept", api => api.AcceptAsync, AccessRule.Root, Audited.As("loss.accept"),
            new("acceptLosses", "Gives up the lost events, so that their readers go on", typeof(LossesReply)));
    }

    private async Task ListAsync(HttpContext context) =>
        await HttpReplies.WriteAsync(context, LossesReply.Of((await SurveyAsync(context.RequestAborted)).List()));

    private async Task AcceptAsync(HttpContext context)
    {
        var losses = await SurveyAsync(context.RequestAborted);
        var ranges = losses.List();
        foreach (var lost in ranges)
        {
            var operation = WireOperations.Of(LogKind.AcceptLoss, losses.Accepting(lost).Encode().Span);
            (await log.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), operation), context.RequestAborted)).EnsureSuccess();
            logger.Warning("The loss of offsets {0} to {1} of topic '{2}' is accepted.", lost.First, lost.Last, lost.Topic);
            view.Damage.Report(new DamageReport.LossAccepted());
        }

        await HttpReplies.WriteAsync(context, LossesReply.Of(ranges));
    }

    /// <summary>The files are read again, so that the events of one that was put back are not given up.</summary>
    private async Task<EventLosses> SurveyAsync(CancellationToken cancellation)
    {
        await log.CatchUpAsync(Consistency.Linearizable, cancellation);
        await disk.RunAsync(() => new LossSurvey(log, view).UpdateAsync([]));
        return view.Counts!.Losses;
    }

    internal sealed record LossReply(string Topic, long FirstOffset, long LastOffset);

    internal sealed record LossesReply(IReadOnlyList<LossReply> Losses)
    {
        public static LossesReply Of(List<LostEvents> ranges) =>
            new(ranges.ConvertAll(lost => new LossReply(lost.Topic, lost.First, lost.Last)));
    }
}
