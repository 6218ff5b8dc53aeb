using ActorCluster.Access;
using ActorCluster.Health;
using ActorCluster.Http;
using ActorCluster.Peers;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.Dashboard;

/// <summary><c>GET /ui/api/history</c>: the last hour of the charts, newest first, from the members that answer.</summary>
internal sealed class PageHistory(IPeerCalls peers, AccessGate gate)
{
    public async Task ReadAsync(HttpContext context)
    {
        var replies = await Task.WhenAll(
            peers.Others.Prepend(peers.Self).Select(member => peers.AskAsync(member, MemberHistory.Question, default)));
        var points = Merge([.. replies.Select(reply => reply.Value).OfType<MemberHistory>()], new(gate.GrantsOf(context)));
        await HttpReplies.WriteAsync(context, new { stepMs = LastHour.Step.TotalMilliseconds, points });
    }

    /// <summary>Each member has its own requests. The work is replicated, so any member can fill the gap of one that restarted.</summary>
    internal static List<HistoryPoint> Merge(IReadOnlyList<MemberHistory> members, Viewer viewer)
    {
        var steps = members.Max(member => Math.Max(member.Requests.Count, member.Work.Count));
        List<HistoryPoint> points = [];
        for (var step = 0; step < steps; step++)
        {
            var traffic = Traffic.Of(members.Select(member => member.Requests.ElementAtOrDefault(step)));
            var work = members.Select(member => member.Work.ElementAtOrDefault(step)).FirstOrDefault(sample => sample is not null);
            points.Add(new(viewer.Monitors ? traffic : null, work?.ShownTo(viewer)));
        }

        return points;
    }
}

internal sealed record HistoryPoint(Traffic? Traffic, WorkSample? Work);

/// <summary>One member's samples, as <see cref="LastHour{T}.Read"/> gives them. They travel between nodes as JSON.</summary>
internal sealed record MemberHistory(IReadOnlyList<RecentActivity?> Requests, IReadOnlyList<WorkSample?> Work)
{
    public static readonly Question<NoArguments, MemberHistory> Question = new("chart-history", TimeSpan.FromSeconds(1));
}
