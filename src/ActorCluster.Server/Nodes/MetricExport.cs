using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace ActorCluster.Server.Nodes;

/// <summary>
/// Exports all series of a meter. OpenTelemetry allocates a fixed number of series for each metric, and never reuses those of deleted
/// groups or breakers. So each collection counts them, and a pipeline that runs out is replaced by one with twice the room now needed.
/// </summary>
internal sealed class MetricExport : IDisposable
{
    public const int FlushTimeoutMs = 1000;

    private const int MinSeries = 2000;

    private readonly string _meter;
    private readonly Action<IOpenTelemetryBuilder> _configure;
    private readonly Meter _trigger;
    private readonly Lock _gate = new();
    private OpenTelemetrySdk? _sdk;
    private volatile Dictionary<string, Room>? _rooms;

    /// <param name="meter">The meter's name.</param>
    /// <param name="configure">Adds the resource and the exporter to each pipeline.</param>
    public MetricExport(string meter, Action<IOpenTelemetryBuilder> configure)
    {
        (_meter, _configure, _trigger) = (meter, configure, new Meter($"{meter}.Export"));
        _trigger.CreateObservableGauge("collection", OnCollection);
        lock (_gate)
        {
            _sdk = Build();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            Stop();
            _trigger.Dispose();
        }
    }

    private OpenTelemetrySdk Build()
    {
        var rooms = ReadSeries().ToDictionary(each => each.Key, each => new Room(Math.Max(MinSeries, 2 * each.Value.Count), []));
        var views = rooms.ToDictionary(each => each.Key, each => new MetricStreamConfiguration { CardinalityLimit = each.Value.Limit });
        _rooms = rooms;
        return OpenTelemetrySdk.Create(builder => _configure(builder.WithMetrics(
            metrics => metrics.AddMeter(_meter, _trigger.Name).AddView(instrument => views.GetValueOrDefault(instrument.Name)))));
    }

    private IEnumerable<Measurement<int>> OnCollection()
    {
        if (_rooms is { } rooms && IsNearlyFull(rooms))
        {
            // A pipeline cannot be stopped from its own thread.
            _rooms = null;
            ThreadPool.QueueUserWorkItem(_ => Replace());
        }

        return [];
    }

    private bool IsNearlyFull(Dictionary<string, Room> rooms)
    {
        lock (rooms)
        {
            foreach (var (name, series) in ReadSeries())
            {
                rooms.TryAdd(name, new Room(MinSeries, []));
                rooms[name].Used.UnionWith(series);
            }

            return rooms.Values.Any(room => room.Used.Count > room.Limit / 4 * 3);
        }
    }

    private void Replace()
    {
        lock (_gate)
        {
            if (_sdk is not null)
            {
                Stop();
                _sdk = Build();
                _sdk.MeterProvider.ForceFlush(FlushTimeoutMs);
            }
        }
    }

    private void Stop()
    {
        _sdk?.MeterProvider.Shutdown(FlushTimeoutMs);
        _sdk?.Dispose();
        _sdk = null;
    }

    /// <summary>For each observable metric, a hash of the tags of each current series.</summary>
    private Dictionary<string, List<int>> ReadSeries()
    {
        List<(string Metric, int Hash)> series = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.IsObservable && instrument.Meter.Name == _meter)
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) =>
            series.Add((instrument.Name, tags.ToArray().Aggregate(0, (hash, tag) => HashCode.Combine(hash, tag.Value)))));
        listener.Start();
        try
        {
            listener.RecordObservableInstruments();
        }
        catch (AggregateException cause)
        {
            Serilog.Log.Warning(cause, "Some metrics cannot be read");
        }

        return series.GroupBy(each => each.Metric, each => each.Hash).ToDictionary(each => each.Key, each => each.ToList());
    }

    private sealed record Room(int Limit, HashSet<int> Used);
}
