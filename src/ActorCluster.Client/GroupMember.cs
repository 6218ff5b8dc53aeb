using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>One member of a consumer group.</summary>
/// <param name="calls">The cluster.</param>
/// <param name="path">The route of the group.</param>
/// <param name="options">How it takes part.</param>
internal sealed class GroupMember(ClusterCalls calls, string path, ConsumerOptions options)
{
    private readonly string _name = options.Member ?? $"{Environment.MachineName}-{Environment.ProcessId}-{Guid.NewGuid():N}";
    private readonly Attempts _fetches = new(calls, Repetition.Idempotent) { Waits = true };
    private readonly ExclusiveRules _rules = new(options.RedeliverAfter, TimeProvider.System);

    /// <summary>
    /// Gets the group's next events, or after a while none. The same name gets the same events again until they are acknowledged, so that
    /// a lost answer does no harm.
    /// </summary>
    public async Task<IEnumerable<ConsumedEvent>> FetchAsync(CancellationToken cancellation)
    {
        var (turn, attempts) = (calls.Turn, 0);
        var answer = await _rules.Track(_fetches.RunAsync(AskAsync, cancellation)).ConfigureAwait(false);
        var hasNoLeader = answer.TryGetProperty("noLeader", out _);
        if (hasNoLeader)
        {
            calls.MoveOn(turn);
            _fetches.SpareOneRound();
        }

        ConsumedEvent[] events =
            [.. answer.GetProperty("events").EnumerateArray().Select(json => new ConsumedEvent(json, this) { Values = calls.Values })];
        var offered = _rules.Take(events, each => each.Offset);
        if (offered is null || hasNoLeader || answer.GetProperty("busyWith").ValueKind == JsonValueKind.String)
        {
            await Task.Delay(offered is null ? ExclusiveRules.RedeliveryPause : BatchRules.RetryPause, cancellation).ConfigureAwait(false);
        }

        return offered ?? [];

        // A repeated request does not wait: the time for repetitions would pass at a node that is well.
        Task<JsonElement> AskAsync(NodeCalls node) => node.SendAsync(
            Fetch(options.MaxEvents, options.RedeliverAfter, attempts++ == 0 ? (int)BatchRules.Wait.TotalMilliseconds : 0), cancellation);
    }

    /// <summary>Moves the group's position.</summary>
    public async Task AcknowledgeAsync(long offset, CancellationToken cancellation)
    {
        var body = Json.Write(writer =>
        {
            writer.WriteText("member", _name);
            writer.WriteNumber("offset", offset);
        });
        var request = new ApiRequest(HttpMethod.Post, $"{path}/ack", body);
        try
        {
            var answer = await calls.SendAsync(request, Repetition.Idempotent, cancellation).ConfigureAwait(false);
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
                // It fails if the group is gone.
                await calls.NodeAt(calls.Turn).SendAsync(new ApiRequest(HttpMethod.Get, path), patience.Token).ConfigureAwait(false);
            }

            var request = Fetch(max: 1, TimeSpan.FromMilliseconds(1), waitMs: 0);
            await calls.NodeAt(calls.Turn).SendAsync(request, patience.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is CallFailedException or OperationCanceledException or ObjectDisposedException)
        {
            // They are handed out again after the time that was asked for.
        }
    }

    private ApiRequest Fetch(int max, TimeSpan redeliverAfter, int waitMs) => new(HttpMethod.Post, $"{path}/fetch", Json.Write(writer =>
    {
        writer.WriteText("member", _name);
        writer.WriteNumber("max", max);
        writer.WriteNumber("redeliverAfterMs", (long)redeliverAfter.TotalMilliseconds);
        writer.WriteNumber("waitMs", waitMs);
    }));
}
