namespace ActorCluster.Core.Audit;

/// <summary>
/// Limits the records that callers can cause without changing anything. In each window, the first records of a series pass. The others
/// are counted, and end the window as one record for each of a few callers, and one for all the rest.
/// </summary>
internal sealed class AuditThrottle(int maxPerWindow)
{
    public const int MaxCallers = 20;

    private readonly OrderedDictionary<string, Tally> _series = [];

    public bool IsIdle => _series.Count == 0;

    public bool Passes(AuditRecord record)
    {
        if (!_series.TryGetValue(record.Series, out var tally))
        {
            _series[record.Series] = tally = new();
        }

        if (tally.Passed < maxPerWindow)
        {
            tally.Passed++;
            return true;
        }

        var caller = tally.Sums.Count < MaxCallers || tally.Sums.ContainsKey(record.Caller) ? record.Caller : AuditCaller.Several;
        tally.Sums[caller] = tally.Sums.TryGetValue(caller, out var sum) ? Add(sum, record) : record with { Caller = caller };
        return false;
    }

    /// <summary>Returns the sums of the records that have not passed.</summary>
    public List<AuditRecord> EndWindow()
    {
        List<AuditRecord> sums = [.. _series.Values.SelectMany(tally => tally.Sums.Values)];
        _series.Clear();
        return sums;
    }

    private static AuditRecord Add(AuditRecord sum, AuditRecord record) => sum with
    {
        Change = new(Common(sum.Change.Action, record.Change.Action), Common(sum.Change.Target, record.Change.Target))
        {
            Details = Common(sum.Change.Details, record.Change.Details),
            OperatorReason = Common(sum.Change.OperatorReason, record.Change.OperatorReason),
        },
        Reason = Common(sum.Reason, record.Reason),
        Count = sum.Count + 1,
    };

    private static string Common(string first, string second) => first == second ? first : "(several)";

    private sealed class Tally
    {
        public int Passed { get; set; }

        public OrderedDictionary<AuditCaller, AuditRecord> Sums { get; } = [];
    }
}
