using ActorCluster.Health;

namespace ActorCluster.Hosting.Dashboard;

/// <summary>Records the rates of a node's requests for the charts.</summary>
internal sealed class RequestSampler(NodeMetrics metrics, TimeProvider time)
{
    private readonly ActivityWindow _window = new();

    public LastHour<RecentActivity> Samples { get; } = new(time);

    public void Sample()
    {
        var (all, failed) = MemberReports.RequestsOf(metrics);
        if (_window.Add(time.GetElapsedTime(0), all, failed, commit: 0) is { } rates)
        {
            Samples.Add(rates);
        }
    }
}
