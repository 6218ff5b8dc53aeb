using System.Diagnostics.Metrics;
using ActorCluster.Server.Nodes;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Telemetry;

public sealed class MetricExportTests
{
    [Fact]
    public async Task The_export_has_exactly_the_current_series_as_they_grow_change_and_shrink()
    {
        int[] groups = [];
        HashSet<int> exported = [];
        using var meter = new Meter(nameof(MetricExportTests));
        meter.CreateObservableGauge("lag", () => groups.Select(id => new Measurement<double>(id, KeyValuePair.Create("id", (object?)id))));
        using var export = new MetricExport(meter.Name, builder => builder.WithMetrics(
            metrics => metrics.AddReader(new PeriodicExportingMetricReader(new Exporter(values => exported = values), 50))));

        foreach (var (first, count) in new[] { (0, 2500), (3000, 2500), (6000, 2500), (6000, 3) })
        {
            groups = [.. Enumerable.Range(first, count)];
            await Eventually.HoldsAsync($"{count} groups from {first} are exported", () => Task.FromResult(exported.SetEquals(groups)));
        }
    }

    private sealed class Exporter(Action<HashSet<int>> onExport) : BaseExporter<Metric>
    {
        public override ExportResult Export(in Batch<Metric> batch)
        {
            HashSet<int> values = [];
            foreach (var metric in batch)
            {
                foreach (var point in metric.GetMetricPoints())
                {
                    values.Add((int)point.GetGaugeLastValueDouble());
                }
            }

            onExport(values);
            return ExportResult.Success;
        }
    }
}
