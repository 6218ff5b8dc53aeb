namespace ActorCluster.Core.Sagas;

/// <summary>Sagas by id and by age. Of an archived saga only the fields that lists filter by stay in memory.</summary>
internal sealed partial class SagaTable
{
    private const int MaxSharedDefinitions = 256;

    private static readonly Comparer<Row> NewestFirst = Comparer<Row>.Create((one, other) =>
        other.StartedUnixMs.CompareTo(one.StartedUnixMs) is not 0 and var order ? order : string.CompareOrdinal(other.Id, one.Id));

    private readonly Dictionary<string, Row> _rows = [];
    private readonly SortedSet<Row> _newestFirst = new(NewestFirst);

    /// <summary>Those that are neither completed nor compensated: mostly few of all.</summary>
    private readonly SortedSet<Row> _open = new(NewestFirst);
    private readonly Dictionary<string, SharedDefinition> _definitions = [];
    private readonly int[] _counts = new int[Enum.GetValues<SagaStatus>().Length];
    private ISagaArchive? _archive;

    public int CountOf(SagaStatus status) => _counts[(int)status];

    public bool Contains(string? id) => id is not null && _rows.ContainsKey(id);

    public bool IsUnderWay(string id) => _rows.GetValueOrDefault(id)?.Status is SagaStatus.Running or SagaStatus.Compensating;

    public SagaState? Find(string id) => _rows.TryGetValue(id, out var row) ? Load(row.Content) : null;

    public void Set(SagaState saga)
    {
        var wasOpen = false;
        if (_rows.TryGetValue(saga.Id, out var row))
        {
            wasOpen = IsOpen(row.Status);
            _counts[(int)row.Status]--;
        }
        else
        {
            saga = Shared(saga);
            _rows[saga.Id] = row = new Row(saga.Id, saga.StartedUnixMs)
            {
                Definition = saga.Definition,
                Version = saga.Version,
                Parent = saga.Flow?.Plan.Parent,
            };
            _newestFirst.Add(row);
        }

        if (wasOpen != IsOpen(saga.Status))
        {
            _ = wasOpen ? _open.Remove(row) : _open.Add(row);
        }

        _counts[(int)saga.Status]++;
        (row.Status, row.ChangedUnixMs, row.Moves, row.Content) = (saga.Status, saga.ChangedUnixMs, saga.History.Count, saga);
        Archive(row);
        TellFollowers(row);
    }

    public void Remove(string id)
    {
        if (_rows.Remove(id, out var row))
        {
            _newestFirst.Remove(row);
            _open.Remove(row);
            TellFollowers(row);
            _counts[(int)row.Status]--;
        }
    }

    public void Use(ISagaArchive archive)
    {
        _archive = archive;
        foreach (var row in _newestFirst.Reverse())
        {
            Archive(row);
        }
    }

    public bool IsPlace(string after) => PlaceOf(after) is not null;

    public SagasQueryResult List(SagasQuery query)
    {
        var rows = Candidates(query).Where(row => Matches(row, query));
        if (query.DeletableBeforeUnixMs is not null)
        {
            var ancestors = new Lazy<HashSet<string>>(AncestorsOfOpen);
            rows = rows.Where(row => !ancestors.Value.Contains(row.Id));
        }

        var (sagas, bytes) = (new List<SagaState>(), 0L);
        foreach (var row in query.IsNewestFirst ? rows : rows.OrderBy(row => row.Id, StringComparer.Ordinal))
        {
            if (sagas is [.., var last] && (sagas.Count == query.Limit || bytes >= query.MaxBytes))
            {
                return new(sagas) { Next = query.IsNewestFirst ? $"{last.Id}@{last.StartedUnixMs}" : null };
            }

            sagas.Add(Load(row.Content));
            bytes += sagas[^1].Input.Length + sagas[^1].Outputs.Sum(output => (long)output.Length);
        }

        return new(sagas);
    }

    /// <summary>All sagas as they are now, the oldest first. Archived ones are read when the enumeration reaches them.</summary>
    public IEnumerable<SagaState> Capture() => _newestFirst.Reverse().Select(row => row.Content).ToList().Select(Load);

    /// <summary>The ids of sagas that are new, have moved or are gone: each move adds to the history.</summary>
    public IEnumerable<string> ChangedSince(SagaTable earlier) => _newestFirst.Reverse()
        .Where(row => earlier._rows.GetValueOrDefault(row.Id) is not { } old
            || (old.Moves, old.StartedUnixMs) != (row.Moves, row.StartedUnixMs))
        .Concat(earlier._newestFirst.Where(row => !Contains(row.Id)))
        .Select(row => row.Id);

    private HashSet<string> AncestorsOfOpen()
    {
        HashSet<string> ancestors = [];
        foreach (var row in _open)
        {
            for (var id = row.Parent; id is not null && ancestors.Add(id);)
            {
                id = _rows.GetValueOrDefault(id)?.Parent;
            }
        }

        return ancestors;
    }

    private static SagaState Load(object content) => content as SagaState ?? SagaCursor.Unpack(((IArchivedSaga)content).Read());

    private static bool WaitsFor(SagaState saga, SagaWait wait) =>
        saga.Flow is { Gate: not SagaWait.None } flow ? flow.Gate == wait : FlowRules.OpenSteps(saga).Any(open => open.Wait == wait);

    private static bool IsOpen(SagaStatus status) => status is not (SagaStatus.Completed or SagaStatus.Compensated);

    /// <summary>The sagas that began in a query's time, newest first. An empty id sorts behind all sagas of its millisecond.</summary>
    private IEnumerable<Row> Candidates(SagasQuery query)
    {
        var rows = query.IsUnderWay || (query.Status is { } status && IsOpen(status)) ? _open : _newestFirst;
        var from = new Row("", Math.Min(query.UntilUnixMs ?? long.MaxValue, query.DeletableBeforeUnixMs ?? long.MaxValue));
        if (query is { IsNewestFirst: true, After: { } after } && PlaceOf(after) is { } place && NewestFirst.Compare(place, from) > 0)
        {
            from = place;
        }

        var to = new Row("", query.SinceUnixMs ?? long.MinValue);
        return NewestFirst.Compare(from, to) > 0 ? [] : rows.GetViewBetween(from, to).SkipWhile(row => NewestFirst.Compare(row, from) == 0);
    }

    /// <summary>From an id, or from "id@start".</summary>
    private Row? PlaceOf(string after) => _rows.GetValueOrDefault(after)
        ?? (after.LastIndexOf('@') is > 0 and var at && long.TryParse(after[(at + 1)..], out var start) ? new(after[..at], start) : null);

    private bool Matches(Row row, SagasQuery query) =>
        (query.Status is null || row.Status == query.Status)
        && (!query.IsUnderWay || row.Status is SagaStatus.Running or SagaStatus.Compensating)
        && (query.Definition is null || row.Definition == query.Definition)
        && (query.Version is null || row.Version == query.Version)
        && (query.Parent is null || row.Parent == query.Parent)
        && (query.IdPrefix is null || row.Id.StartsWith(query.IdPrefix, StringComparison.Ordinal))
        && (query.Waiting is not { } wait || (row.Content is SagaState saga && WaitsFor(saga, wait)))
        && (query.DeletableBeforeUnixMs is not { } before
            || (row.Status is SagaStatus.Completed or SagaStatus.Compensated && row.ChangedUnixMs < before && !Contains(row.Parent)));

    private void Archive(Row row)
    {
        if (_archive is not null && row.Content is SagaState { IsFinal: true } saga)
        {
            row.Content = _archive.Add(SagaCursor.Pack(saga).Span);
        }
    }

    /// <summary>Sagas of one definition share one copy of it.</summary>
    private SagaState Shared(SagaState saga)
    {
        if (!_definitions.TryGetValue(saga.Definition, out var known)
            || !known.Json.Span.SequenceEqual(saga.DefinitionJson.Span) || !known.Steps.SequenceEqual(saga.Steps))
        {
            if (_definitions.Count >= MaxSharedDefinitions)
            {
                _definitions.Clear();
            }

            _definitions[saga.Definition] = known = new(saga.Definition, saga.DefinitionJson.ToArray(), saga.Steps);
        }

        known.Baseline = known.Baseline.Span.SequenceEqual(saga.Baseline.Span) ? known.Baseline : saga.Baseline;
        return saga with { Definition = known.Name, DefinitionJson = known.Json, Steps = known.Steps, Baseline = known.Baseline };
    }

    private sealed record SharedDefinition(string Name, ReadOnlyMemory<byte> Json, IReadOnlyList<string> Steps)
    {
        /// <summary>That of the latest saga. Most definitions give all their sagas the same.</summary>
        public ReadOnlyMemory<byte> Baseline { get; set; }
    }

    private sealed class Row(string id, long startedUnixMs)
    {
        public string Id => id;

        public string Definition { get; init; } = "";

        public int Version { get; init; }

        public string? Parent { get; init; }

        public long StartedUnixMs => startedUnixMs;

        public long ChangedUnixMs { get; set; }

        public SagaStatus Status { get; set; }

        public int Moves { get; set; }

        /// <summary>A <see cref="SagaState"/> or an <see cref="IArchivedSaga"/>.</summary>
        public object Content { get; set; } = null!;
    }
}
