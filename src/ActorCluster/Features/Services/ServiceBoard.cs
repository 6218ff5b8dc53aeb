using ActorCluster.Client.Messages;
using ActorCluster.Core.Services;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.Workflows.Circuits;

namespace ActorCluster.Services;

/// <summary>
/// The last report of each instance, and the services that should have one. Reports stay in memory: in the log they would make an idle
/// cluster grow. Time passes only by <see cref="Pass"/>, so an outage makes no instance silent. Thread-safe.
/// </summary>
internal sealed class ServiceBoard(long maxBytes = 32 << 20)
{
    /// <summary>How long an instance stays on the board after its timeout.</summary>
    public const long KeptForMs = 600_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _instances = [];
    private readonly Dictionary<string, Silence> _silences = [];
    private readonly Dictionary<string, List<KnownCircuit>> _circuitsBySpace = [];

    /// <summary>Each service that is registered or has an instance.</summary>
    private readonly Dictionary<ServiceId, Shortage> _services = [];
    private HashSet<ServiceId> _registered = [];
    private long _bytes;

    /// <inheritdoc cref="KnownService.HasOtherWarning"/>
    public Func<ServiceId, PartReport, bool> HasOtherWarning { get; init; } = (_, _) => false;

    public List<KnownService> All
    {
        get
        {
            lock (_gate)
            {
                var instances = _instances.Values.ToLookup(each => each.Instance.Service);
                var circuits = _circuitsBySpace.Values.SelectMany(all => all).ToLookup(each => each.Circuit.Breaker.Instance);
                var services =
                    from service in _services
                    let known = Show(instances[service.Key]).ConvertAll(each => each with { Circuits = [.. circuits[each.Id]] })
                    select new KnownService(service.Key, known, service.Value.WithoutWorkMs, service.Value.TooFewMs)
                    {
                        HasOtherWarning = HasOtherWarning,
                    };
                var order = StringComparer.Ordinal;
                return [.. services.OrderBy(each => each.Id.Space, order).ThenBy(each => each.Id.Name, order)];
            }
        }
    }

    public bool IsRegistered(ServiceId service)
    {
        lock (_gate)
        {
            return _registered.Contains(service);
        }
    }

    /// <summary>Whether a service of a space, which is null for the default one, has no working instance.</summary>
    public bool HasServiceDown(string? space) =>
        All.Exists(service => service.Id.Space == (space ?? Space.Default) && service.State == ServiceState.Down);

    public bool Knows(string instance)
    {
        lock (_gate)
        {
            return _instances.ContainsKey(instance);
        }
    }

    public bool Reports(string instance)
    {
        lock (_gate)
        {
            return _instances.GetValueOrDefault(instance)?.Known.Reports == true;
        }
    }

    /// <summary>Replaces the circuits of a space, which is null for the default one.</summary>
    public void SetCircuits(string? space, IReadOnlyList<GuardedActivity> activities)
    {
        List<KnownCircuit> circuits = [.. activities.SelectMany(each => each.Circuits, (all, one) => new KnownCircuit(space, all, one))];
        lock (_gate)
        {
            _circuitsBySpace.Remove(space ?? Space.Default);
            if (circuits.Count > 0)
            {
                _circuitsBySpace[space ?? Space.Default] = circuits;
            }
        }
    }

    /// <summary>The instances lack their circuits.</summary>
    public List<KnownInstance> InstancesOf(ServiceId service)
    {
        lock (_gate)
        {
            return Show(_instances.Values.Where(each => each.Instance.Service == service));
        }
    }

    /// <summary>Any user can report under any name, so only instances of one user can make each other give up a table.</summary>
    public TableVersion[] VersionsBeside(ReportedInstance own)
    {
        var tables = (own.Report.Versions ?? []).Select(each => each.Table).ToHashSet();
        lock (_gate)
        {
            return tables.Count == 0 ? [] :
            [
                .. _instances.Values
                    .Where(each => each.Instance.Service == own.Service && each.Instance.User == own.User && each.Instance.Id != own.Id)
                    .Where(each => each.Known is { Reports: true, State: not InstanceState.Stopping })
                    .SelectMany(each => each.Instance.Report.Versions ?? []).Where(each => tables.Contains(each.Table)).Distinct(),
            ];
        }
    }

    /// <summary>A service that has left the registry is retired, so its silent instances go too.</summary>
    public void SetRegistered(IEnumerable<ServiceId> services)
    {
        lock (_gate)
        {
            var earlier = _registered;
            _registered = [.. services];
            earlier.ExceptWith(_registered);
            _instances.Values.Where(each => earlier.Contains(each.Instance.Service)).ToList().ForEach(Remove);
            _registered.ToList().ForEach(service => _services.TryAdd(service, default));
            DropUnusedServices();
        }
    }

    /// <summary>Notes a call of an instance. The caller can use the result to note further calls without a lock.</summary>
    public Silence Hear(string instance, long timeoutMs)
    {
        lock (_gate)
        {
            _silences.TryAdd(instance, new());
            var silence = _silences[instance];
            silence.TimeoutMs = timeoutMs;
            silence.Break();
            return silence;
        }
    }

    /// <summary>The oldest reports make room for a new one.</summary>
    public void Add(ReportedInstance instance)
    {
        lock (_gate)
        {
            if (_instances.GetValueOrDefault(instance.Id) is { } earlier)
            {
                Remove(earlier);
            }

            var entry = new Entry(instance, Hear(instance.Id, instance.Report.SilenceTimeoutMs));
            if (instance.Report.Stage == Words.Of(InstanceStage.Stopped))
            {
                return;
            }

            _instances[instance.Id] = entry;
            _bytes += entry.Bytes;
            _services[instance.Service] = ShortageAfter(entry);
            while (_bytes > maxBytes)
            {
                Remove(_instances.Values.MaxBy(each => each.AgeMs)!);
            }
        }
    }

    /// <summary>Adds time in which the cluster could hear its clients.</summary>
    public void Pass(long ms)
    {
        lock (_gate)
        {
            foreach (var (id, silence) in _silences.ToList())
            {
                silence.Add(ms);
                if (silence.Ms >= silence.TimeoutMs + KeptForMs)
                {
                    _silences.Remove(id);
                }
            }

            foreach (var entry in _instances.Values.ToList())
            {
                entry.AgeMs += ms;
                if (!_silences.ContainsKey(entry.Instance.Id))
                {
                    Remove(entry);
                }
            }

            DropUnusedServices();
            _services.Keys.ToList().ForEach(service => _services[service] = _services[service].After(ms));
        }
    }

    private static List<KnownInstance> Show(IEnumerable<Entry> entries) =>
        [.. entries.Select(each => each.Known).OrderBy(each => each.Id, StringComparer.Ordinal)];

    private Shortage ShortageAfter(Entry reported)
    {
        var id = reported.Instance.Service;
        var earlier = _services.GetValueOrDefault(id);
        var service = new KnownService(id, InstancesOf(id), WithoutWorkMs: 0);
        return new(reported.Known.Works ? 0 : earlier.WithoutWorkMs, service.Working >= service.MinInstances ? 0 : earlier.TooFewMs);
    }

    private void DropUnusedServices()
    {
        var unused = _services.Keys.Except(_registered).Except(_instances.Values.Select(each => each.Instance.Service));
        unused.ToList().ForEach(service => _services.Remove(service));
    }

    private void Remove(Entry entry)
    {
        _instances.Remove(entry.Instance.Id);
        _bytes -= entry.Bytes;
    }

    /// <summary>See <see cref="KnownService"/>.</summary>
    private readonly record struct Shortage(long WithoutWorkMs, long TooFewMs)
    {
        public Shortage After(long ms) => new(WithoutWorkMs + ms, TooFewMs + ms);
    }

    private sealed record Entry(ReportedInstance Instance, Silence Silence)
    {
        private const int OverheadBytes = 2048;
        private const int PartOverheadBytes = 200;
        private const int VersionBytes = 64;

        public long AgeMs { get; set; }

        public KnownInstance Known => new(Instance.Id, Instance.Report, AgeMs, Silence.HasExpired);

        public long Bytes => OverheadBytes + (VersionBytes * (Instance.Report.Versions?.Length ?? 0))
            + Instance.Report.Parts.Sum(part => PartOverheadBytes + (sizeof(char) * (part.Name.Length + (part.Problem?.Length ?? 0))));
    }
}
