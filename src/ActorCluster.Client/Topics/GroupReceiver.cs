using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>A member that shares a group's events.</summary>
internal sealed class GroupReceiver(ClusterCalls calls, string path, string member, int max, GroupReceiver.Demand? demand = null)
{
    private TimeProvider Time => calls.Time;

    private ValueSerializer Values => calls.Values;

    public async IAsyncEnumerable<ReceivedEvent> ReceiveAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var group = new GroupCalls(calls, path, member) { OnePerKey = demand is not null, MayCreate = demand?.MayCreate ?? true };
        ReceivedEvent? current = null;
        try
        {
            for (var isFirst = true; ; isFirst = false)
            {
                var answer = await group.ReceiveAsync(demand?.Room() ?? max, isFirst, from: null, cancellation).ConfigureAwait(false);
                demand?.Answered(!answer.TryGetProperty("noLeader", out _));
                var batch = new Batch(this, member, answer);
                foreach (var next in batch.Events())
                {
                    cancellation.ThrowIfCancellationRequested();
                    yield return current = next;
                    current = null;
                }

                await batch.ReleaseSkippedAsync(cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            // After a failure, a concurrent member's handlers are still running, and the member joins again.
            if (demand is null || cancellation.IsCancellationRequested)
            {
                await LeaveAsync(cancellation.IsCancellationRequested ? null : current).ConfigureAwait(false);
            }
        }
    }

    /// <param name="current">The event at which the application left its loop, mostly by an exception: that is a failed attempt.</param>
    private async Task LeaveAsync(ReceivedEvent? current)
    {
        using var patience = new CancellationTokenSource(BatchRules.LeaveWithin);
        try
        {
            if (current is { IsSettled: false })
            {
                await current.RefuseAsync(BatchRules.EndedReason, null, patience.Token).ConfigureAwait(false);
            }

            await SendAsync("leave", new { member }, patience.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is ActorClusterException or OperationCanceledException or ObjectDisposedException)
        {
            // The group dismisses the member when its time is over.
        }
    }

    private ApiRequest Post(string verb, object body) =>
        new(HttpMethod.Post, $"{path}/{verb}", JsonSerializer.SerializeToUtf8Bytes(body, TopicsClient.BodyOptions));

    private Task<JsonElement> SendAsync(string verb, object body, CancellationToken cancellation) =>
        calls.SendAsync(Post(verb, body), Repetition.Idempotent, cancellation);

    /// <summary>A node of an earlier release rejects the field "deliveries", and names it.</summary>
    private async Task<JsonElement> SettleAsync(string verb, SettleBody body, CancellationToken cancellation)
    {
        try
        {
            return await SendAsync(verb, body, cancellation).ConfigureAwait(false);
        }
        catch (ActorClusterException failure)
            when (failure.Code == ErrorCodes.Invalid && failure.Message.Contains("\"deliveries\"", StringComparison.Ordinal))
        {
            return await SendAsync(verb, body with { Deliveries = null }, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>For a member that handles events concurrently. It gets one event of a key at a time.</summary>
    /// <param name="Room">How many events the member can start now; at least 1.</param>
    /// <param name="Answered">Called for each response, with whether its node knows a leader.</param>
    /// <param name="MayCreate">Whether joining creates a missing group.</param>
    internal sealed record Demand(Func<int> Room, Action<bool> Answered, bool MayCreate);

    private sealed record SettleBody(
        string Member, long Generation, IReadOnlyList<long> Offsets, string? Reason, long? DelayMs, int[]? Deliveries);

    /// <summary>The events of one answer.</summary>
    internal sealed class Batch(GroupReceiver receiver, string member, JsonElement answer)
    {
        private readonly BatchRules _rules = new(answer.GetProperty("redeliverAfterMs").GetInt64(), receiver.Time);

        private IEnumerable<JsonElement> All => answer.GetProperty("events").EnumerateArray();

        public IEnumerable<ReceivedEvent> Events() => _rules.Offer(
            All.Select(json => new ReceivedEvent(json, this) { Values = receiver.Values }),
            each => (each.Offset, each.Key, each.IsAcknowledged));

        public (TimeSpan Left, TimeSpan Whole) HoldOf(long offset) => _rules.HoldOf(offset);

        public void EnterLoop() => _rules.IsExtendedByLoop = true;

        public async Task ExtendAsync(long offset, TimeSpan? hold, CancellationToken cancellation)
        {
            var all = All.Select(json => json.GetProperty("offset").GetInt64());
            var settled = await _rules
                .ExtendAsync(all, offset, hold, (offsets, time) => SettleAsync("extend", offsets, null, time, cancellation), cancellation)
                .ConfigureAwait(false);
            if (settled.GetProperty("notHeld").EnumerateArray().Any(each => each.GetInt64() == offset))
            {
                throw new ActorClusterException(ErrorCodes.Conflict, BatchRules.NotHeld(member, offset));
            }
        }

        public async Task<JsonElement> SettleAsync(
            string verb, IReadOnlyList<long> offsets, string? reason, TimeSpan? delay, CancellationToken cancellation)
        {
            var (generation, delayMs) = (answer.GetProperty("generation").GetInt64(), (long?)delay?.TotalMilliseconds);
            try
            {
                int[]? deliveries = verb == "refuse" ? [.. offsets.Select(DeliveryOf)] : null;
                var body = new SettleBody(member, generation, offsets, reason, delayMs, deliveries);
                return await receiver.SettleAsync(verb, body, cancellation).ConfigureAwait(false);
            }
            catch
            {
                _rules.Lose();
                throw;
            }
        }

        public async Task ReleaseSkippedAsync(CancellationToken cancellation)
        {
            try
            {
                if (_rules.Skipped.Count > 0)
                {
                    await SettleAsync("release", _rules.Skipped, null, null, cancellation).ConfigureAwait(false);
                }
            }
            catch (ActorClusterException failure) when (failure.Code == ErrorCodes.Conflict)
            {
                // The member is fenced: the group has taken them back already.
            }
        }

        private int DeliveryOf(long offset) =>
            All.First(json => json.GetProperty("offset").GetInt64() == offset).GetProperty("delivery").GetInt32();
    }
}
