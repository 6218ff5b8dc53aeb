using System.Diagnostics.Metrics;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>The instruments of one outbox.</summary>
internal sealed class OutboxMetrics
{
    private readonly KeyValuePair<string, object?> _context;
    private readonly Counter<long> _sent;
    private readonly Histogram<double> _delay;
    private readonly TimeProvider _time;

    public OutboxMetrics(string context, IMeterFactory meters, TimeProvider time)
    {
        var meter = meters.Create(Worker.TelemetryName);
        (_context, _time) = (new("context", context), time);
        _sent = meter.CreateCounter<long>("actorcluster.outbox.sent", "{message}", "Messages that the cluster has accepted");
        _delay = meter.CreateHistogram<double>("actorcluster.outbox.delay", "s", "The age of each sent batch's oldest message");
        meter.CreateObservableGauge(
            "actorcluster.outbox.parked", () => new Measurement<int>(Parked, _context), "{message}", "Messages that the cluster refused");
    }

    public int Parked { get; set; }

    public void RecordSent(IReadOnlyList<OutboxRow> batch)
    {
        _sent.Add(batch.Count(row => row.State != MessageState.Discarded), _context);
        _delay.Record(Math.Max(0, _time.GetUtcNow().ToUnixTimeMilliseconds() - batch[0].CreatedAtUnixMs) / 1000.0, _context);
    }
}
