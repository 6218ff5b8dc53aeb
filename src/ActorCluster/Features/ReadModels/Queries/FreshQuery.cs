using ActorCluster.Events;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;

namespace ActorCluster.ReadModels.Queries;

/// <summary>
/// Runs one query on tables that show all that a read of its level would see. Positions and permissions are checked in the query's own
/// transaction, so neither a swap nor a crash of the database can come between. While it waits it holds no connection.
/// </summary>
internal sealed class FreshQuery(ReadModelParts parts, SqlRequest request, ReadDemand level, QueryRights rights)
{
    /// <summary>A changed declaration of a small source is built within this time, so its first queries see the new tables.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(50);

    private readonly ProjectionProgress _progress = parts.Progress;
    private readonly Dictionary<(string, (string, long)), long> _heads = [];
    private readonly SortedSet<string> _stale = new(StringComparer.Ordinal);
    private Dictionary<string, long> _skipped = [];
    private long _began;

    private bool TakesStale => level is { Consistency: Consistency.Local, MinRevision: 0 };

    /// <summary>In PostgreSQL, "Orders" is another table than orders.</summary>
    private StringComparer TableNames => parts.Store.IsShared ? StringComparer.Ordinal : StringComparer.OrdinalIgnoreCase;

    public async Task<QueryTable> RunAsync()
    {
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                return await RunWhenFreshAsync();
            }
            catch (ReadUnavailableException cause) when (cause.IsOfDisk)
            {
                if (!isFirst || !await IsFalseAlarmAsync())
                {
                    // An idle read model would not touch its file, and so never replace it.
                    _progress.LookAtAll();
                    throw;
                }
            }
        }
    }

    /// <summary>A table or index that another program has added has wrong checksums until the file is checked.</summary>
    private async Task<bool> IsFalseAlarmAsync()
    {
        if (parts.Store is not SqliteStore store)
        {
            return false;
        }

        var check = store.TryClearSuspicionAsync();
        return await Task.WhenAny(check, Task.Delay(request.Timeout, request.Cancellation)) == check && await check;
    }

    private async Task<QueryTable> RunWhenFreshAsync()
    {
        var proof = await parts.CatchUpAsync(level, request.Cancellation);
        var builtIn = new BuiltInTables(parts, rights, request.Cancellation);
        var whole = request with { BuiltIn = await Task.WhenAll(BuiltInTables.NamedIn(request.Sql).Select(builtIn.ReadAsync)) };
        _began = _progress.Time.GetTimestamp();
        foreach (var state in _progress.Models)
        {
            await WaitAsync(new Obstacle(state.Model.Name, () => Task.FromResult(IsBlocked(state) ? null : WhyStarting(state))));
        }

        for (var attempt = 0; ; attempt++)
        {
            Obstacle? obstacle;
            await using (var session = _progress.Models.Count == 0 ? new SqliteQuery(null, whole) : parts.Store.Query(whole))
            {
                if ((obstacle = await CheckAsync(session)) is null)
                {
                    var table = await session.RunAsync();
                    var proved = _stale.Count == 0 ? proof : proof with { Age = null };
                    return table with { Proof = proved, Stale = [.. _stale], Skipped = _skipped };
                }
            }

            await WaitAsync(obstacle);
            if (attempt > _progress.Models.Count)
            {
                // This node has not noticed yet that the tables were swapped or set back.
                RequireTime(obstacle.Model, "is behind");
                await _progress.News.Next(obstacle.Model).WaitAsync(LongestPause, _progress.Time, request.Cancellation);
            }
        }
    }

    private static bool IsOutdated(ModelState state) => state is { Next.Problem: null, Control: { IsPaused: false } control }
        && state.Live.Record is { } live && live.Declaration.Hash != control.Declaration.Hash;

    /// <summary>A class that does not return from a call holds up only the queries that name an unknown table.</summary>
    private static bool IsBlocked(ModelState state) => state.Model is ProjectionClass { Progress.IsBlocked: true };

    private bool IsInItsWay(List<string> foreignTables, ModelState state) =>
        state.Model is Settings.ReadModelSettings declared && foreignTables.Contains(declared.Table.ToLowerInvariant(), TableNames);

    /// <summary>A read model that has reached its database, and cannot make its tables there, must not hold up queries of others.</summary>
    private string? WhyStarting(ModelState state) => state switch
    {
        { Live.Record: not null } => null,

        // A problem from before the database was reached, such as a damaged file, is about to be cleared.
        { Control: not null, Live.Problem.Control: not null } => null,
        { Live.Problem: { } problem } when rights.IsRoot => $"has no table yet at this node: {problem.Text}",
        _ => "has no table yet at this node",
    };

    private async Task<Obstacle?> CheckAsync(IQuerySession session)
    {
        IReadOnlySet<string> tables;
        var outdated = _progress.Models.FirstOrDefault(IsOutdated);
        var starting = _progress.Models.FirstOrDefault(state => WhyStarting(state) is not null);
        try
        {
            tables = await session.TablesAsync();
        }
        catch (QueryRefusedException refusal) when (refusal.IsOfUnknownName && starting is not null)
        {
            // The names of a class's tables are known only once it has made them.
            return new Obstacle(
                starting.Model.Name,
                () => Task.FromResult(WhyStarting(starting) is { } why ? $"{why}, and until then: {refusal.Message}" : null));
        }
        catch (QueryRefusedException refusal) when (refusal.IsOfUnknownName && outdated is not null)
        {
            var why = $"is still being built as it is declared now, and until then: {refusal.Message}";
            return new Obstacle(outdated.Model.Name, () => Task.FromResult(IsOutdated(outdated) ? why : null));
        }
        catch (QueryRefusedException refusal) when (
            refusal.IsOfUnknownName && string.Concat(_progress.Models.Select(FailedRebuild)) is { Length: > 0 } causes)
        {
            throw new QueryRefusedException($"{refusal.Message}{causes}");
        }

        if (tables.FirstOrDefault(table => !rights.MayQuery(table)) is { } closed)
        {
            throw new QueryDeniedException($"this query needs read permission for '+queries/{closed.ToLowerInvariant()}'");
        }

        // A table of no read model, such as _skipped, may tell of any of them.
        var records = await session.RecordsAsync();
        var general = tables.Except(records.SelectMany(record => record.Tables), TableNames).ToList();
        records = records.FindAll(record => general.Count > 0 || record.Tables.Any(tables.Contains));
        if (records.Find(record => !rights.MayQuery(record.Source)) is { } hidden)
        {
            throw new QueryDeniedException($"this query needs read permission for all {hidden.Source.Word} of read model {hidden.Name}");
        }

        // The schema may be one that other programs use too, or the journal.
        if (parts.Store.IsShared && !rights.IsRoot && general.Except(ModelRecord.OwnTables).FirstOrDefault() is { } other)
        {
            throw new QueryDeniedException($"{other} is no table of a read model, so this query needs the role root");
        }

        if (_progress.Models.FirstOrDefault(state => IsInItsWay(general, state)) is { } unbuilt)
        {
            var cause = rights.IsRoot && unbuilt.Problem is { } problem ? $": {problem.Text}" : "";
            throw new ReadUnavailableException($"read model {unbuilt.Model.Name} has not made the table of that name{cause}");
        }

        _stale.Clear();
        _skipped = records.Where(record => record.Skipped.Count > 0 && record.Tables.Any(tables.Contains))
            .ToDictionary(record => record.Name, record => record.Skipped.Count);
        foreach (var record in records)
        {
            var isRead = record.Tables.Any(tables.Contains);
            var counts = isRead || (general.Exists(table => table.StartsWith('_')) && _progress.Find(record.Name) is not null);
            if (counts && await WhyNotAsync(record, isRead) is not null)
            {
                return new Obstacle(
                    record.Name, async () => await LatestAsync(record.Name) is { } now ? await WhyNotAsync(now, isRead) : null);
            }
        }

        return null;
    }

    private async Task<ModelRecord?> LatestAsync(string model)
    {
        if (_progress.Find(model)?.Live is { IsProjecting: true, Record: { } known })
        {
            return known;
        }

        await using var session = parts.Store.Query(request);
        return (await session.RecordsAsync()).Find(record => record.Name == model);
    }

    /// <summary>Why the query must wait for some tables; null if it need not.</summary>
    private async Task<string?> WhyNotAsync(ModelRecord record, bool isRead)
    {
        var (state, source) = (_progress.Find(record.Name), ChangeSource.Of(record.Source, parts));
        var isChecked = state?.Live is { IsProjecting: true, Record: { } own } && own.Identity == record.Identity;
        if (isRead && !isChecked && await source.IsForeignAsync(record, level.Consistency is Consistency.Linearizable or Consistency.Lease))
        {
            return parts.Store.IsShared && state?.IsRebuilding != true
                ? throw new ReadUnavailableException($"read model {record.Name} stands still: {ProjectionLane.Foreign}")
                : "is built anew";
        }

        if (state is not null && IsInGrace(state))
        {
            return "is built anew";
        }

        if (!_heads.TryGetValue((record.Name, record.Identity), out var head))
        {
            _heads[(record.Name, record.Identity)] = head = await source.HeadAsync(record.At);
            if (record.At.Position < head)
            {
                state?.Live.Wake();
            }
        }

        var why = record.At.Position >= head ? null : Behind(record, state, head, isRead);
        if (why is not null && source is TopicSource topic && await topic.FindBlockerAsync(head) is { } open)
        {
            return $"{why}: {BlockedTopics.Explain(record.Source.Name, open, showsId: rights.MayRead(record.Source))}";
        }

        return why;
    }

    private string? Behind(ModelRecord record, ModelState? state, long head, bool isRead)
    {
        var problem = state?.Live.Problem is { } known && known.IsAt(record) ? known : null;
        var cause = problem is null || !rights.IsRoot ? "" : $": {problem.Text}";
        var isLeft = state is null || (!state.Live.IsProjecting && record.Declaration.Resolve(state.Model) is null);
        if ((record.IsPaused || problem is not null || isLeft) && (!isRead || TakesStale))
        {
            _stale.UnionWith(isRead ? [record.Name] : []);
            return null;
        }

        var where = $"at {record.Source.Unit} {record.At.Position} of {record.Source} at this node, and the answer needs {head}";
        if (record.IsPaused)
        {
            throw new ReadUnavailableException($"read model {record.Name} is paused {where}; resume it, or ask with consistency local");
        }

        return problem is { IsLasting: true } && !state!.IsRebuilding
            ? throw new ReadUnavailableException($"read model {record.Name} stands still at this node{cause}")
            : $"is {where}{cause}{(isLeft ? FailedRebuild(state) : "")}";
    }

    private string FailedRebuild(ModelState? state) =>
        rights.IsRoot && state?.RebuildProblem is { } problem ? $"; read model {state.Model.Name}: {problem.Text}" : "";

    private bool IsInGrace(ModelState state)
    {
        if (!IsOutdated(state) || state.Control!.Declaration.Hash != state.Declaration.Hash)
        {
            return false;
        }

        state.OutdatedSince = state.OutdatedSince == 0 ? _progress.Time.GetTimestamp() : state.OutdatedSince;
        return _progress.Time.GetElapsedTime(state.OutdatedSince) is var waited && waited < Grace && waited < _progress.Timeout / 2;
    }

    /// <summary>Another node's progress raises no news here, so it is looked up ever more seldom.</summary>
    private async Task WaitAsync(Obstacle obstacle)
    {
        for (var pause = TimeSpan.FromMilliseconds(1); ; pause = pause < LongestPause ? pause * 1.5 : pause)
        {
            using var news = _progress.News.Next(obstacle.Model);
            if (await obstacle.WhyAsync() is not { } why)
            {
                return;
            }

            RequireTime(obstacle.Model, why);
            await news.WaitAsync(parts.Store.IsShared ? pause : LongestPause, _progress.Time, request.Cancellation);
        }
    }

    private void RequireTime(string model, string why)
    {
        if (_progress.News.IsClosed || _progress.Time.GetElapsedTime(_began) >= _progress.Timeout)
        {
            throw new ReadUnavailableException($"read model {model} {why}; repeat the query later, or ask another node");
        }
    }

    private sealed record Obstacle(string Model, Func<Task<string?>> WhyAsync);
}
