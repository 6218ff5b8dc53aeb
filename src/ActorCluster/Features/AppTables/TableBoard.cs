using ActorCluster.Client.Messages;

namespace ActorCluster.AppTables;

/// <summary>
/// The last report of each table of all spaces. Reports stay in memory: in the log they would make an idle space grow, and would keep
/// keys that are erased later. Thread-safe.
/// </summary>
internal sealed class TableBoard(TimeProvider time, long maxBytes = 32 << 20)
{
    public const int MaxPerSpace = 200;

    /// <summary>The running instance's report outranks those of the others, which may lack the cause of a failure.</summary>
    private static readonly TimeSpan OwnerCountsFor = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan SilentKeptFor = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<TableSpace, Dictionary<string, Entry>> _spaces = [];
    private long _bytes;

    public List<KnownTable> All => Read(() => _spaces.Values.SelectMany(tables => tables.Values));

    public List<KnownTable> Of(TableSpace space) => Read(() => EntriesOf(space));

    /// <summary>The oldest reports make room for a new one.</summary>
    public void Add(ReportedTable table)
    {
        lock (_gate)
        {
            if (TableKeys.IsStandIn(table.Id) && EntriesOf(table.Space).FirstOrDefault(each => IsNamesake(each, table)) is { } known)
            {
                MarkFailing(known, table.Report);
                return;
            }

            var earlier = _spaces.GetValueOrDefault(table.Space)?.GetValueOrDefault(table.Id);
            if (earlier is { Table.Report.IsOwner: true } && !table.Report.IsOwner && Show(earlier).Age < OwnerCountsFor
                && table.Report.State != Words.Of(TableState.Idle))
            {
                return;
            }

            EntriesOf(table.Space).Where(each => IsReplacedBy(each, table)).ToList().ForEach(Remove);
            Put(new(table, time.GetTimestamp()));
            if (_spaces[table.Space].Count > MaxPerSpace)
            {
                Remove(EntriesOf(table.Space).MinBy(each => each.Timestamp)!);
            }

            while (_bytes > maxBytes)
            {
                Remove(_spaces.Values.SelectMany(tables => tables.Values).MinBy(each => each.Timestamp)!);
            }
        }
    }

    public void Forget(TableSpace space, string id)
    {
        lock (_gate)
        {
            if (_spaces.GetValueOrDefault(space)?.GetValueOrDefault(id) is { } entry)
            {
                Remove(entry);
            }
        }
    }

    /// <summary>An idle table sends no reports, so only its instance's tell whether a local one is still there.</summary>
    public void DropIdleOfGone(Func<string, bool> isRunning)
    {
        var idle = All.FindAll(table => table is { State: TableState.Idle, Report.Instance: not null });
        foreach (var table in idle.Where(each => each.Age >= KnownTable.SilentAfter && !isRunning(each.Report.Instance!)))
        {
            Forget(table.Space, table.Id);
        }
    }

    /// <summary>Drops the reports of deleted spaces, and a silent table's keys and errors, which may be erased later.</summary>
    public void Sweep(Func<TableSpace, bool> exists)
    {
        lock (_gate)
        {
            foreach (var entry in _spaces.Values.SelectMany(tables => tables.Values).ToList())
            {
                var known = Show(entry);
                var isSilent = known.State == TableState.Silent;

                // This node may learn of a new space after its first report.
                var hasNoSpace = known.Age >= KnownTable.SilentAfter && !exists(known.Space);
                if (hasNoSpace || known.IsGone || (isSilent && known.Age >= SilentKeptFor))
                {
                    Remove(entry);
                }
                else if (isSilent && known.Report is not { Error: null, ParkedStreams: null })
                {
                    Put(entry with { Table = entry.Table with { Report = known.Report with { Error = null, ParkedStreams = null } } });
                }
            }
        }
    }

    private static bool IsNamesake(Entry entry, ReportedTable table) => entry.Table.Id != table.Id && entry.Table.Topic == table.Topic
        && IsOfSameDatabase(entry.Table.Report, table.Report);

    private static bool IsOfSameDatabase(TableReport one, TableReport other) =>
        one.Name == other.Name && one.Context == other.Context && one.Instance == other.Instance;

    /// <summary>A database that was deleted and created again has a new ID.</summary>
    private bool IsReplacedBy(Entry entry, ReportedTable table) =>
        IsOfSameDatabase(entry.Table.Report, table.Report)
        && (Show(entry).State == TableState.Silent || TableKeys.IsStandIn(entry.Table.Id));

    /// <summary>An instance that has started without its database knows no position. Another instance may still keep the table.</summary>
    private void MarkFailing(Entry known, TableReport failure)
    {
        if (Show(known).Age >= OwnerCountsFor)
        {
            var last = known.Table.Report;
            var report = failure with { Position = last.Position, ParkedHashes = last.ParkedHashes };
            Put(new(known.Table with { Report = report }, time.GetTimestamp()));
        }
    }

    private IEnumerable<Entry> EntriesOf(TableSpace space) => _spaces.GetValueOrDefault(space)?.Values ?? Enumerable.Empty<Entry>();

    private List<KnownTable> Read(Func<IEnumerable<Entry>> entries)
    {
        lock (_gate)
        {
            var shown = entries().Select(Show).Where(each => !each.IsGone);
            return [.. shown.OrderBy(each => each.Report.Name, StringComparer.Ordinal).ThenBy(each => each.Id)];
        }
    }

    private KnownTable Show(Entry entry) =>
        new(entry.Table.Space, entry.Table.Topic, entry.Table.Id, entry.Table.Report, time.GetElapsedTime(entry.Timestamp));

    private void Put(Entry entry)
    {
        _spaces.TryAdd(entry.Table.Space, []);
        var tables = _spaces[entry.Table.Space];
        _bytes += entry.Bytes - (tables.GetValueOrDefault(entry.Table.Id)?.Bytes ?? 0);
        tables[entry.Table.Id] = entry;
    }

    private void Remove(Entry entry)
    {
        var tables = _spaces[entry.Table.Space];
        tables.Remove(entry.Table.Id);
        _bytes -= entry.Bytes;
        if (tables.Count == 0)
        {
            _spaces.Remove(entry.Table.Space);
        }
    }

    private sealed record Entry(ReportedTable Table, long Timestamp)
    {
        private const int OverheadBytes = 2048;

        public long Bytes => OverheadBytes + (sizeof(long) * (Table.Report.ParkedHashes?.Length ?? 0))
            + (sizeof(char) * (Table.Report.ParkedStreams?.Sum(each => each.Key.Length + (each.Error?.Length ?? 0)) ?? 0));
    }
}
