using ActorCluster.Core.Storage;
using static ActorCluster.Core.Sagas.Rows.SagaTables;

namespace ActorCluster.Core.Sagas.Rows;

/// <summary>Answers one <see cref="SagasQuery"/> from the store alone, on any thread.</summary>
internal sealed class SagaLists(IStoreReader rows, SagasQuery query)
{
    private HashSet<string>? _ancestorsOfOpen;

    private bool IsOfOpen => query.IsUnderWay || query.Waiting is not null || (query.Status is { } status && !IsFinal(status));

    private long UntilUnixMs => Math.Min(query.UntilUnixMs ?? long.MaxValue, query.DeletableBeforeUnixMs ?? long.MaxValue);

    public (SagasQueryResult? Result, Rejection? Rejection) Read()
    {
        if (query.Limit < 1)
        {
            return (null, new(RejectionReason.Invalid, $"limit is {query.Limit}: ask for at least one saga"));
        }

        var end = KeyOf(UntilUnixMs, "");
        if (query is { IsNewestFirst: true, After: { } after })
        {
            if (PlaceOf(after) is not { } place)
            {
                return (null, SagaRules.NotFound(after));
            }

            end = place.AsSpan().SequenceCompareTo(end) < 0 ? place : end;
        }

        var (sagas, bytes) = (new List<SagaState>(), 0L);
        foreach (var saga in query.Status is { } status && rows.Count(Statuses, [(byte)status]) == 0 ? [] : Matching(end))
        {
            if (sagas is [.., var last] && (sagas.Count == query.Limit || bytes >= query.MaxBytes))
            {
                return (new(sagas) { Next = query.IsNewestFirst ? $"{last.Id}@{last.StartedUnixMs}" : null }, null);
            }

            sagas.Add(saga);
            bytes += saga.Input.Length + saga.Outputs.Sum(output => (long)output.Length);
        }

        return (new(sagas), null);
    }

    private static bool IsFinal(SagaStatus status) => status is SagaStatus.Completed or SagaStatus.Compensated;

    private IEnumerable<SagaState> Matching(byte[] end)
    {
        if (!query.IsNewestFirst && !IsOfOpen)
        {
            return rows.RowsWithPrefix(Content, KeyOf(query.IdPrefix ?? "")).Select(row => SagaCursor.Unpack(row.Value))
                .Where(saga => Matches(SagaSummary.Of(saga)));
        }

        var ids = rows.Rows(IsOfOpen ? Open : ByAge, KeyOf(query.SinceUnixMs ?? long.MinValue, ""), end, isDescending: true)
            .Select(SagaSummary.Read).Where(Matches).Select(summary => summary.Outline.Id);
        return (query.IsNewestFirst ? ids : ids.Order(StringComparer.Ordinal)).Select(id => rows.FindSaga(id)!);
    }

    /// <summary>From an ID, or from "id@start".</summary>
    private byte[]? PlaceOf(string after) => rows.FindSaga(after) is { } saga ? KeyOf(saga.StartedUnixMs, after)
        : after.LastIndexOf('@') is > 0 and var at && long.TryParse(after[(at + 1)..], out var start) ? KeyOf(start, after[..at])
        : null;

    private bool Matches(SagaSummary summary)
    {
        var saga = summary.Outline;
        return saga.StartedUnixMs >= (query.SinceUnixMs ?? long.MinValue) && saga.StartedUnixMs < UntilUnixMs
            && (query.Status is null || saga.Status == query.Status)
            && (!query.IsUnderWay || saga.Status is SagaStatus.Running or SagaStatus.Compensating)
            && (query.Definition is null || saga.Definition == query.Definition)
            && (query.Version is null || saga.Version == query.Version)
            && (query.Parent is null || saga.Parent == query.Parent)
            && (query.IdPrefix is null || saga.Id.StartsWith(query.IdPrefix, StringComparison.Ordinal))
            && (query.Waiting is not { } wait || (summary.Waits & (1 << (int)wait)) != 0)
            && (query.DeletableBeforeUnixMs is not { } before || (saga.ChangedUnixMs < before && IsDeletable(saga)));
    }

    private bool IsDeletable(SagaOutline saga) => IsFinal(saga.Status) && (saga.Parent is null || rows.FindSaga(saga.Parent) is null)
        && !(_ancestorsOfOpen ??= AncestorsOfOpen()).Contains(saga.Id);

    private HashSet<string> AncestorsOfOpen()
    {
        HashSet<string> ancestors = [];
        foreach (var open in rows.Summaries(Open))
        {
            for (var id = open.Outline.Parent; id is not null && ancestors.Add(id);)
            {
                id = rows.FindSaga(id)?.Flow?.Plan.Parent;
            }
        }

        return ancestors;
    }
}
