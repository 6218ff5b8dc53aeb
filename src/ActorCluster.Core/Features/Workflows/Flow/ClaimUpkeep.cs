using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows.Flow;

/// <summary>
/// Decides what one node proposes about each <see cref="LimitClaim"/>. The leader expires those that are not renewed, by its own monotonic
/// clock and within its own term. So neither an outage nor a jump of the time loosens a limit.
/// </summary>
/// <param name="workerTimeout">How long the leader waits for a renewal, if that gives a worker the time to reconnect.</param>
/// <param name="activityTimeoutMs">How long this node renews the overrun of a worker that sends no reports.</param>
internal sealed class ClaimUpkeep(TimeSpan workerTimeout, long activityTimeoutMs)
{
    private const int ClaimsPerEntry = 1000;

    private readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(Math.Max(workerTimeout.TotalMilliseconds, Outages.ReconnectMs));
    private Dictionary<LimitClaim, TimeSpan> _seenSince = [];
    private bool _isLeader;

    public void LeadershipChanged(bool isLeader)
    {
        _isLeader = isLeader;
        _seenSince = [];
    }

    /// <param name="duties">This node's state.</param>
    /// <param name="sendsNoReports">Whether a worker has its stream at this node, and cannot say what it runs.</param>
    /// <param name="now">A monotonic time.</param>
    /// <param name="nowUnixMs">The time of day.</param>
    public List<WorkflowOperation> Decide(WorkflowDuties duties, Func<long, bool> sendsNoReports, TimeSpan now, long nowUnixMs)
    {
        var claims = duties.Overruns.Select(LimitClaim.Of).Concat(duties.AbsentWorkers.Select(LimitClaim.OfAbsent));
        _seenSince = claims.ToDictionary(claim => claim, claim => _seenSince.GetValueOrDefault(claim, now));

        // Such a worker's response may have been lost, so its attempt is not taken to run for ever.
        var presumed = duties.Overruns.Where(each => sendsNoReports(each.Token.Worker) && nowUnixMs - each.SinceUnixMs < activityTimeoutMs)
            .Select(LimitClaim.Of).ToList();
        List<WorkflowOperation> operations = [];
        if (OlderThan(_timeout / 8, presumed) is [_, ..] due)
        {
            operations.Add(new ConfirmAttempts([], due.ConvertAll(claim => claim.Token)));
        }

        if (_isLeader && OlderThan(_timeout, _seenSince.Keys.Except(presumed)) is [_, ..] expired)
        {
            operations.Add(new ExpireClaims(expired));
        }

        return operations;

        List<LimitClaim> OlderThan(TimeSpan age, IEnumerable<LimitClaim> some) =>
            [.. some.Where(claim => now - _seenSince[claim] >= age).OrderBy(claim => _seenSince[claim]).Take(ClaimsPerEntry)];
    }
}
