using ActorCluster.Core.Workflows;
using ActorCluster.Events;
using ActorCluster.Workflows;

namespace ActorCluster.Hosting.Dashboard;

/// <summary>Records the totals of a space's consumer groups and workflows for the charts.</summary>
internal sealed class WorkSampler(GroupSurvey survey, WorkflowService workflows, TimeProvider time)
{
    public LastHour<WorkSample> Samples { get; } = new(time);

    public async Task SampleAsync(CancellationToken cancellation)
    {
        var groups = GroupTotals.Of(await survey.ReadAsync(Viewer.Unrestricted, cancellation));
        Samples.Add(new(groups.Lag, groups.DeadLetters, CountOf(WorkflowStatus.Running), CountOf(WorkflowStatus.Failed)));
    }

    private long CountOf(WorkflowStatus status) => workflows.Counts?.ByStatus.GetValueOrDefault(status) ?? 0;
}

/// <summary>The totals of one moment. Those that the viewer may not know are null.</summary>
internal sealed record WorkSample(long? Lag, long? DeadLetters, long? Running, long? Failed)
{
    public WorkSample ShownTo(Viewer viewer)
    {
        var shown = viewer.MayRead("+topics/") ? this : this with { Lag = null, DeadLetters = null };
        return viewer.MayRead("+workflows/") ? shown : shown with { Running = null, Failed = null };
    }
}
