using ActorCluster.Core;
using ActorCluster.Telemetry;

namespace ActorCluster.Replicas;

/// <summary>The metrics of a replica's log, and those that its features declare. Each value is read on demand from its owner.</summary>
/// <param name="node">The label of each sample.</param>
/// <param name="ofDefault">For a named space, the default space's metrics, which count the requests of the whole node.</param>
/// <param name="define">Lists the metrics at their first use.</param>
internal sealed class NodeMetrics(NodeId node, NodeMetrics? ofDefault, Func<IEnumerable<Metric>> define) : IDisposable
{
    private readonly Tag _tag = new("node", node.Name);
    private readonly Lock _gate = new();
    private NodeMeter? _meter;
    private bool _isDisposed;

    /// <summary>The node's requests to etcd's interface.</summary>
    public RequestDurations Grpc { get; } = ofDefault?.Grpc ?? new();

    /// <summary>The node's requests to the routes under <c>/v1</c>.</summary>
    public RequestDurations Http { get; } = ofDefault?.Http ?? new();

    public IReadOnlyList<Metric> Definitions => field ??= [.. define()];

    /// <summary>Returns the current metrics as chunks of text in Prometheus' format.</summary>
    /// <param name="showsSpace">Selects among the samples that name a space; null: all.</param>
    public IEnumerable<string> ToPrometheus(Func<string, bool>? showsSpace = null)
    {
        return PrometheusText.Of([.. Definitions.Select(metric => metric with { Read = () => metric.Read().Where(IsShown) })], _tag);

        bool IsShown(Sample sample) => showsSpace is null || sample.Tags.All(tag => tag.Key != "space" || showsSpace(tag.Value));
    }

    /// <summary>Publishes the metrics to meter listeners. This takes a few milliseconds, so a node does it after its start.</summary>
    public void Publish()
    {
        lock (_gate)
        {
            if (!_isDisposed)
            {
                _meter ??= new NodeMeter(_tag, Definitions);
            }
        }
    }

    /// <summary>Stops publishing the metrics.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _meter?.Dispose();
        }
    }
}
