using System.Diagnostics.Metrics;
using ActorCluster.EntityFrameworkCore.Workers;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>The instruments of a context's tables and projections.</summary>
internal static class ProjectionMetrics
{
    public static void Observe(IMeterFactory meters, string context, Func<IEnumerable<ProjectionStatus>> statuses)
    {
        var meter = meters.Create(Worker.TelemetryName);
        Add("lag", "{event}", "Events that the rows lack", status => status.LastOffset - status.Position);
        Add("parked", "{stream}", "Streams that cannot be loaded or stored", status => status.Parked.Count);
        Add("checked", "1", "The finished share of a running check; 1 without one", status => status.CheckProgress ?? 1);

        void Add(string name, string unit, string description, Func<ProjectionStatus, double> read) => meter.CreateObservableGauge(
            $"actorcluster.table.{name}",
            () => statuses().Select(status => new Measurement<double>(read(status), new("context", context), new("table", status.Name))),
            unit,
            description);
    }
}
