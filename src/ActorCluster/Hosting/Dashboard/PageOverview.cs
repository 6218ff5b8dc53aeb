using ActorCluster.Access;
using ActorCluster.Admission;
using ActorCluster.Health;
using ActorCluster.Http;
using ActorCluster.Peers;
using ActorCluster.Sagas;
using ActorCluster.Spaces;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Hosting.Dashboard;

/// <summary><c>GET /ui/api/overview</c>: asks every member, and gives an <see cref="Overview"/>.</summary>
internal sealed class PageOverview(
    ReplicaGroup group, IPeerCalls peers, NodeView view, AccessGate gate, PlanView plan, FormatGate formats,
    Func<Viewer, IEnumerable<Concern>> clusterConcerns)
{
    public async Task ReadAsync(HttpContext context)
    {
        var members = group.Members;
        var reports = await Task.WhenAll(members.Members.Select(
            async member => (await peers.AskAsync(member.Name, MemberReport.Question, default)).Value));
        var viewer = new Viewer(gate.GrantsOf(context));
        var withCauses = !gate.HidesDetails(context);
        var shown = reports.OfType<MemberReport>()
            .Select(report => withCauses ? report : report.WithoutReasons())
            .Select(report => gate.ShowsBreakers(context) ? report : report with { Breakers = [] })
            .Select(report => viewer.Monitors ? report : report with { Recent = null, Backups = null })
            .Select(report => report with { Warnings = viewer.Shown(report.Warnings) })
            .Select(report => report with { Concerns = [.. report.Concerns.Where(MaySee).Select(Shown)] });
        var ofCluster = clusterConcerns(viewer.Monitors ? Viewer.Unrestricted : viewer).Select(Shown);
        var overview = Overview.Of(group.Self, members, [.. shown], SagaMonitoring.CountsShownTo(viewer, view), ofCluster);
        var rollback = view.Member.Leader is null ? null : formats.Status.Describe();
        overview = overview with { HasSpaces = plan.Current.Spaces.Count > 0, Rollback = rollback };
        await HttpReplies.WriteAsync(context, overview with { User = context.Features.Get<Caller>()?.Login.User });

        Concern Shown(Concern concern) => concern.ShownWith(withCauses);

        // A line without a resource about breakers is the node's, and not this space's.
        bool MaySee(Concern concern) =>
            concern is { View: "breakers", Resource: null } ? gate.ShowsBreakers(context) : viewer.MaySee(concern);
    }
}
