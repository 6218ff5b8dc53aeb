using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Hosting.Checks;
using ActorCluster.EntityFrameworkCore.Tables;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>
/// Tells which rows a deployment would change, by the table's own <see cref="RowComparison{T}"/>. The running build keeps writing
/// meanwhile, so a row counts only at the version of its stream, and a missing one only if the table has passed the stream's last event.
/// </summary>
internal sealed class TableCheck<T>(AggregateTable<T> table, CheckRun run, string subject)
    where T : class
{
    private readonly StreamCheck<T> _streams = new(run, table.Topic);
    private readonly StreamLoads<T> _deletion = new(table, mayShareStates: false);
    private readonly RowComparison<T> _comparison = new();
    private readonly Tally _changed = new();
    private readonly Tally _refused = new();
    private readonly Tally _uncompared = new();
    private StateGuard _guard = null!;
    private long _position;
    private long _count;

    /// <param name="declaresVersion">Whether the table checks its rows only after a change of its declared version or its columns.</param>
    public async Task RunAsync(bool declaresVersion)
    {
        if (table.Database.IsLocal)
        {
            await CheckStatesAsync();
            return;
        }

        if (await table.Database.ReadIfMigratedAsync(table.ReadProgressAsync, run.Cancellation) is not { } progress)
        {
            run.Add(subject, CheckOutcome.Note, "no row was compared: a migration has yet to create the table, or the database is wrong");
            await _streams.RunAsync(compare: null);
            return;
        }

        if (await table.FindEarlierColumnsAsync(run.Cancellation) is { } refusal)
        {
            run.Add(subject, CheckOutcome.Break, refusal);
            return;
        }

        _position = progress.Position;
        if (_position > ((await run.Cluster.Topics.GetAsync(table.Topic, run.Cancellation))?.LastOffset ?? 0))
        {
            var cause = $"they are of events that topic '{table.Topic}' lacks. It was renamed, or this is another space or database";
            run.Add(subject, CheckOutcome.Break, $"rows would be removed, because {cause}");
            return;
        }

        var usesSaveChanges = await table.Database.UseAsync(async db =>
        {
            _guard = new(db.TypeOf<T>());
            await _comparison.SkipUnmigratedAsync(db, run.Cancellation);
            return RowWriter<T>.For(db).UsesSaveChanges;
        });
        await _streams.RunAsync(CompareAsync);

        // The application's code in a save may be what makes a row differ from its state.
        var isUnnoticed = declaresVersion && !usesSaveChanges && progress is { Check: null, IsEmptied: false, Parked: 0 }
            && !table.IsOfOtherBuild(progress);
        var rows = run.Amount(_count, "rows");
        var effect = isUnnoticed ? "would stay outdated until you raise HasCodeVersion" : "would change";
        run.Add(subject, isUnnoticed ? CheckOutcome.Break : CheckOutcome.Change, _changed, $"of {rows} {effect}");
        run.Add(subject, CheckOutcome.Break, _refused, "rows cannot be stored");
        run.Add(subject, CheckOutcome.Note, _uncompared, "rows were not compared");
        if (_comparison.Unmigrated.Count > 0)
        {
            run.Add(subject, CheckOutcome.Note, $"a migration has yet to add or change {string.Join(", ", _comparison.Unmigrated)}");
        }

        if (_changed.Count + _refused.Count == 0 && (_count > 0 || _uncompared.Count == 0))
        {
            run.Add(subject, CheckOutcome.Ok, $"{rows} stay as they are", _count);
        }
    }

    /// <summary>A local file belongs to its running instance, so only the states can be checked.</summary>
    private async Task CheckStatesAsync()
    {
        table.Database.Validate(db => _guard = new(db.TypeOf<T>()));
        await _streams.RunAsync(loaded =>
        {
            RowsOf(loaded).FindAll(row => row.State is not null).ForEach(RequireStorable);
            return Task.CompletedTask;
        });
        run.Add(subject, CheckOutcome.Break, _refused, "rows cannot be stored");
        run.Add(subject, CheckOutcome.Note, "no row was compared, because each instance has local tables");

        void RequireStorable(StreamRow row)
        {
            try
            {
                _guard.Require(row.State!);
            }
            catch (InvalidOperationException refusal)
            {
                _refused.Add($"{row.Key}: {refusal.Message}");
            }
        }
    }

    private List<StreamRow> RowsOf(TableLoad<T> loaded)
    {
        var load = _deletion.WithoutDeleted(loaded);
        foreach (var (row, _) in load.Rows.Zip(loaded.Rows).Where(each => each.First.Failure != each.Second.Failure))
        {
            _refused.Add($"{row.Key}: {row.Failure!.Message}");
        }

        return StreamRow.AllIn(load);
    }

    private async Task CompareAsync(TableLoad<T> loaded)
    {
        var compared = await BisectAsync(RowsOf(loaded));

        // A later event or an erasure may have deleted the row since the load.
        var missing = compared.FindAll(each => each.Match == RowMatch.Missing && each.Expected.Offset <= _position);
        var again = await _streams.LoadAsync(missing.ConvertAll(each => each.Expected.Key));
        var added = missing.Where((each, index) => each.Expected.Version == again.Rows[index].Version).ToList();
        foreach (var each in compared.Where(each => each.Match is RowMatch.Changed or RowMatch.Surplus).Concat(added))
        {
            var change = each.Match switch
            {
                RowMatch.Missing => "a new row",
                RowMatch.Surplus => "no row any more",
                _ => string.Join(", ", each.Changes.Select(member => $"{member.Member} {member.Change}")),
            };
            _changed.Add($"{each.Expected.Key}: {change}");
        }

        foreach (var each in compared.Where(each => each.Match == RowMatch.Uncompared))
        {
            _uncompared.Add($"{each.Expected.Key}: {each.Obstacle ?? "its class is not mapped"}");
        }

        _count += added.Count + compared.Count(each => each.Match is RowMatch.Changed or RowMatch.Surplus)
            + compared.Count(each => each is { Match: RowMatch.Same, Expected.State: not null });
    }

    /// <summary>The comparison converts each value as a write does, so it fails for most states that a write would refuse.</summary>
    private async Task<List<RowDifference>> BisectAsync(List<StreamRow> rows)
    {
        try
        {
            rows.FindAll(row => row.State is not null).ForEach(row => _guard.Require(row.State!));
            return rows.Count == 0 ? [] : await table.Database.UseAsync(async db =>
            {
                var compared = await _comparison.CompareAsync(db, rows, run.Cancellation);
                return await new LoadedComparison<T>(db).ReviewAsync(compared, run.Cancellation);
            });
        }
        catch (Exception cause) when (RowFaults.ConcernsRow(cause))
        {
            if (rows is [var only])
            {
                _refused.Add($"{only.Key}: {cause.GetBaseException().Message}");
                return [];
            }

            return [.. await BisectAsync(rows[..(rows.Count / 2)]), .. await BisectAsync(rows[(rows.Count / 2)..])];
        }
    }
}
