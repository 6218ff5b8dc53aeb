using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Audit;

/// <summary>One page of the records that match all filters, the newest first.</summary>
internal sealed record AuditQuery(int Limit) : RuleQuery
{
    private const int MaxScanned = 50_000;

    private static readonly Comparer<byte[]> KeyOrder = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    /// <summary>A user, or the readable name of one.</summary>
    public string? User { get; init; }

    /// <summary>A whole action, or its part before the dot.</summary>
    public string? Action { get; init; }

    public AuditOutcome? Outcome { get; init; }

    /// <summary>A part of the target, the details, a reason, the user's name or the address.</summary>
    public string? Text { get; init; }

    public long SinceUnixMs { get; init; }

    public long UntilUnixMs { get; init; } = long.MaxValue;

    /// <summary>The <see cref="AuditPage.Next"/> of the page before.</summary>
    public byte[]? After { get; init; }

    /// <summary>The records that the asking node has yet to store, in the order of their making.</summary>
    public IReadOnlyList<AuditRecord> Waiting { get; init; } = [];

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new DeferredResult(context.Store, rows => (Read(rows), null)), null);

    private AuditPage Read(IStoreReader rows)
    {
        var from = new StoreKey().Number(SinceUnixMs).Span.ToArray();
        var to = After ?? new StoreKey().Number(UntilUnixMs).Span.ToArray();
        List<AuditRecord> found = [];
        var scanned = 0;
        foreach (var record in KeyOrder.Compare(from, to) < 0 ? NewestFirst(rows, from, to) : [])
        {
            if (Matches(record))
            {
                if (found.Count == Limit)
                {
                    return new(found, found[^1].Id.ToKey());
                }

                found.Add(record);
            }

            if (++scanned == MaxScanned)
            {
                return new(found, record.Id.ToKey());
            }
        }

        return new(found, Next: null);
    }

    /// <summary>Merges the stored records with the waiting ones, as if those were stored too.</summary>
    private IEnumerable<AuditRecord> NewestFirst(IStoreReader rows, byte[] from, byte[] to)
    {
        var waiting = new Stack<(byte[] Key, AuditRecord Record)>(Waiting.Reverse().DistinctBy(record => record.Id)
            .Select(record => (Key: record.Id.ToKey(), record))
            .Where(each => KeyOrder.Compare(from, each.Key) <= 0 && KeyOrder.Compare(each.Key, to) < 0)
            .OrderBy(each => each.Key, KeyOrder));
        foreach (var row in rows.Rows(AuditTable.Records, from, to, isDescending: true))
        {
            while (waiting.TryPeek(out var newer) && KeyOrder.Compare(newer.Key, row.Key) > 0)
            {
                yield return waiting.Pop().Record;
            }

            var stored = AuditRecord.Decode(row.Value);
            var again = waiting.TryPeek(out var next) && next.Record.Id == stored.Id ? waiting.Pop().Record : stored;
            yield return stored.Outcome == AuditOutcome.Unknown ? again : stored;
        }

        foreach (var older in waiting)
        {
            yield return older.Record;
        }
    }

    private bool Matches(AuditRecord record)
    {
        var (_, caller, change, outcome, reason) = record;
        var hasAction = Action is null || change.Action == Action || change.Subject == Action;
        var hasUser = User is null || caller.User == User || caller.Name == User;
        string[] texts = [change.Target, change.Details, change.OperatorReason, reason, caller.Name, caller.Address];
        var hasText = Text is null || Array.Exists(texts, text => text.Contains(Text, StringComparison.OrdinalIgnoreCase));
        return hasAction && hasText && hasUser && (Outcome is null || outcome == Outcome);
    }
}

/// <summary>A page can be empty although it has a next one.</summary>
internal sealed record AuditPage(IReadOnlyList<AuditRecord> Records, byte[]? Next) : QueryResult;

internal sealed record OldestAuditQuery : RuleQuery
{
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (new OldestAudit(new AuditTable(context.Store).OldestUnixMs), null);
}

internal sealed record OldestAudit(long? AtUnixMs) : QueryResult;
