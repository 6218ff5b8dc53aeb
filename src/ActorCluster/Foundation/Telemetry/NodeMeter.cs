using System.Diagnostics.Metrics;

namespace ActorCluster.Telemetry;

/// <summary>
/// Offers the metrics of one node as instruments of a <see cref="Meter"/>, until it is disposed. Every number has the tag <c>node</c>, and so
/// has the meter: listeners that know meters by name and tags keep nodes of one process apart.
/// </summary>
internal sealed class NodeMeter : IDisposable
{
    private readonly Tag _node;
    private readonly Meter _meter;

    /// <param name="node">The tag of the node.</param>
    /// <param name="metrics">Its metrics.</param>
    public NodeMeter(Tag node, IReadOnlyList<Metric> metrics)
    {
        _node = node;
        _meter = new Meter(new MeterOptions("ActorCluster") { Tags = ToPairs([]) });
        foreach (var metric in metrics)
        {
            Add(metric);
        }
    }

    public void Dispose() => _meter.Dispose();

    private void Add(Metric metric)
    {
        switch (metric.Kind)
        {
            case MetricKind.Gauge:
                _meter.CreateObservableGauge(metric.Name, () => Measure(metric), metric.Unit, metric.Description);
                break;
            case MetricKind.Counter:
                _meter.CreateObservableCounter(metric.Name, () => Measure(metric), metric.Unit, metric.Description);
                break;
            default:
                var advice = new InstrumentAdvice<double> { HistogramBucketBoundaries = DurationHistogram.UpperBounds };
                var instrument = _meter.CreateHistogram(metric.Name, metric.Unit, metric.Description, tags: null, advice);
                foreach (var (histogram, tags) in metric.Histograms)
                {
                    histogram.TellTo(instrument, ToPairs(tags));
                }

                break;
        }
    }

    private IEnumerable<Measurement<double>> Measure(Metric metric) =>
        metric.Read().Select(sample => new Measurement<double>(sample.Value, ToPairs(sample.Tags)));

    private KeyValuePair<string, object?>[] ToPairs(Tag[] tags) =>
        [.. tags.Prepend(_node).Select(tag => KeyValuePair.Create(tag.Key, (object?)tag.Value))];
}
