using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>One member of a consumer group.</summary>
/// <param name="calls">The cluster.</param>
/// <param name="path">The route of the group.</param>
/// <param name="options">How it takes part.</param>
internal sealed class GroupMember(ClusterCalls calls, string path, ConsumerOptions options)
{
    private readonly GroupCalls _group =
        new(calls, path, options.Member ?? $"{Environment.MachineName}-{Environment.ProcessId}-{Guid.NewGuid():N}");

    private readonly ExclusiveRules _rules = new(options.RedeliverAfter, TimeProvider.System);

    /// <summary>Gets the group's next events, or after a while none.</summary>
    public async Task<IEnumerable<ConsumedEvent>> FetchAsync(CancellationToken cancellation)
    {
        var answer = await _rules.Track(_group.FetchAsync(options.MaxEvents, options.RedeliverAfter, cancellation)).ConfigureAwait(false);
        ConsumedEvent[] events =
            [.. answer.GetProperty("events").EnumerateArray().Select(json => new ConsumedEvent(json, this) { Values = calls.Values })];
        var offered = _rules.Take(events, each => each.Offset);
        if (offered is null)
        {
            await Task.Delay(ExclusiveRules.RedeliveryPause, cancellation).ConfigureAwait(false);
        }

        return offered ?? [];
    }

    /// <summary>Moves the group's position.</summary>
    public async Task AcknowledgeAsync(long offset, CancellationToken cancellation)
    {
        try
        {
            var answer = await _group.AcknowledgeAsync(offset, cancellation).ConfigureAwait(false);
            _rules.Acknowledged(answer.GetProperty("position").GetInt64());
        }
        catch (ActorClusterException lost) when (lost.Code == ErrorCodes.Conflict)
        {
            _rules.Lose();
            throw;
        }
    }

    /// <summary>Lets others have what this member was handed and has not done: it fetches that again for a moment only.</summary>
    public async Task ReleaseAsync()
    {
        if (!_rules.HoldsEvents && !_rules.MayHoldEvents)
        {
            return;
        }

        using var patience = new CancellationTokenSource(BatchRules.LeaveWithin);
        try
        {
            if (!_rules.HoldsEvents)
            {
                // A fetch would create a deleted group again.
                var request = new ApiRequest(HttpMethod.Get, path);
                var group = await calls.NodeAt(calls.Turn).SendAsync(request, patience.Token).ConfigureAwait(false);
                if (group.TryGetProperty("exists", out var exists) && !exists.GetBoolean())
                {
                    return;
                }
            }

            await calls.NodeAt(calls.Turn).SendAsync(_group.Release(), patience.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is CallFailedException or OperationCanceledException or ObjectDisposedException)
        {
            // They are handed out again after the time that was asked for.
        }
    }
}
