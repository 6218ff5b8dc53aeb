using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Text.Json;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client;

/// <summary>A member that shares a group's events.</summary>
internal sealed class GroupReceiver(
    ClusterCalls calls, string topic, string group, string member, int max, GroupReceiver.Demand? demand = null)
{
    private readonly string _path = TopicsClient.PathOf(topic, group);
    private AcknowledgementPipeline? _pipeline;
    private volatile Exception? _unawaitedFailure;

    private AcknowledgementPipeline Pipeline => LazyInitializer.EnsureInitialized(ref _pipeline, () => new(AcknowledgeAsync));

    private string Group => group;

    private TimeProvider Time => calls.Time;

    private ValueSerializer Values => calls.Values;

    private ClusterCalls Calls => calls;

    private string Topic => topic;

    public async IAsyncEnumerable<ReceivedEvent> ReceiveAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var polls = new GroupCalls(calls, _path, EventWire.Checked(member))
        {
            OnePerKey = demand is not null,
            MayCreate = demand?.MayCreate ?? true,
        };
        ReceivedEvent? current = null;
        try
        {
            for (var isFirst = true; ; isFirst = false)
            {
                _ = Pipeline.Flush();
                var answer = await polls.ReceiveAsync((topic, group), demand?.Room() ?? max, isFirst, EventWire.ReceivedOf, cancellation)
                    .ConfigureAwait(false);
                if (_unawaitedFailure is { } failure)
                {
                    ExceptionDispatchInfo.Throw(failure);
                }

                demand?.Answered(!answer.NoLeader, answer.Generation);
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
            await Pipeline.Flush().WaitAsync(patience.Token).ConfigureAwait(false);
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

    /// <summary>No caller can cancel it, because several share it.</summary>
    private Task<IReadOnlyList<long>> AcknowledgeAsync(long generation, IReadOnlyList<long> offsets)
    {
        var request = new P.AcknowledgeRequest { Topic = topic, Group = group, Member = member, Generation = generation };
        request.Offsets.Add(offsets);
        return new Attempts(calls, Repetition.Idempotent)
            .RunAsync(node => node.Topics.CallAsync(() => CallAsync(node), () => PostAsync(node)), CancellationToken.None);

        async Task<IReadOnlyList<long>> CallAsync(NodeCalls node) =>
            (await node.CallAsync(TopicMethods.Acknowledge, request, P.AcknowledgeResponse.Parser, null, default).ConfigureAwait(false))
                .NotHeld;

        async Task<IReadOnlyList<long>> PostAsync(NodeCalls node) =>
            (await node.SendAsync(Post("complete", new { member, generation, offsets }), default).ConfigureAwait(false))
                .GetProperty("notHeld").Deserialize<long[]>()!;
    }

    private ApiRequest Post(string verb, object body) =>
        new(HttpMethod.Post, $"{_path}/{verb}", JsonSerializer.SerializeToUtf8Bytes(body, TopicsClient.BodyOptions));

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
    /// <param name="Answered">Called for each response, with whether its node knows a leader, and the member's generation.</param>
    /// <param name="MayCreate">Whether joining creates a missing group.</param>
    internal sealed record Demand(Func<int> Room, Action<bool, long> Answered, bool MayCreate);

    private sealed record SettleBody(
        string Member, long Generation, IReadOnlyList<long> Offsets, string? Reason, long? DelayMs, int[]? Deliveries);

    /// <summary>The events of one answer.</summary>
    internal sealed class Batch(GroupReceiver receiver, string member, P.ReceiveResponse answer)
    {
        private readonly BatchRules _rules = new(answer.RedeliverAfterMs, receiver.Time);
        private Task? _watched;

        public string Topic => receiver.Topic;

        public string Group => receiver.Group;

        public TimeProvider Time => receiver.Time;

        public IEnumerable<ReceivedEvent> Events() => _rules.Offer(
            answer.Events.Select(wire => new ReceivedEvent(wire, this) { Values = receiver.Values }),
            each => (each.Offset, each.Key, each.IsAcknowledged));

        public ClusterCalls Calls => receiver.Calls;

        /// <summary>Writes the field of a commit that acknowledges one of the events.</summary>
        public void WriteAcknowledgement(Utf8JsonWriter json, long offset)
        {
            json.WriteStartObject("acknowledge");
            json.WriteText("topic", receiver.Topic);
            json.WriteText("group", receiver.Group);
            json.WriteText("member", member);
            json.WriteNumber("generation", answer.Generation);
            json.WriteNumber("offset", offset);
            json.WriteNumber("delivery", DeliveryOf(offset));
            json.WriteEndObject();
        }

        public void Lose() => _rules.Lose();

        public (TimeSpan Left, TimeSpan Whole) HoldOf(long offset) => _rules.HoldOf(offset);

        public void EnterLoop() => _rules.IsExtendedByLoop = true;

        public async Task ExtendAsync(long offset, TimeSpan? hold, CancellationToken cancellation)
        {
            var all = answer.Events.Select(each => each.Offset);
            var settled = await _rules
                .ExtendAsync(all, offset, hold, (offsets, time) => SettleAsync("extend", offsets, null, time, cancellation), cancellation)
                .ConfigureAwait(false);
            if (settled.GetProperty("notHeld").EnumerateArray().Any(each => each.GetInt64() == offset))
            {
                throw new ActorClusterException(ErrorCodes.Conflict, BatchRules.NotHeld(member, offset));
            }
        }

        public void Acknowledge(long offset)
        {
            var request = receiver.Pipeline.Add(answer.Generation, offset);
            if (Interlocked.Exchange(ref _watched, request) != request)
            {
                _ = WatchAsync(request);
            }
        }

        public async Task AcknowledgeAsync(long offset, CancellationToken cancellation)
        {
            try
            {
                cancellation.ThrowIfCancellationRequested();
                if ((await receiver.Pipeline.Add(answer.Generation, offset).WaitAsync(cancellation).ConfigureAwait(false)).Contains(offset))
                {
                    throw new ActorClusterException(ErrorCodes.Conflict, BatchRules.NotHeld(member, offset));
                }
            }
            catch
            {
                _rules.Lose();
                throw;
            }
        }

        public async Task<JsonElement> SettleAsync(
            string verb, IReadOnlyList<long> offsets, string? reason, TimeSpan? delay, CancellationToken cancellation)
        {
            var (generation, delayMs) = (answer.Generation, (long?)delay?.TotalMilliseconds);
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

        public int DeliveryOf(long offset) => answer.Events.First(each => each.Offset == offset).Delivery;

        /// <summary>A lost event comes again. Any other failure ends the member's loop at its next response.</summary>
        private async Task WatchAsync(Task<IReadOnlyList<long>> request)
        {
            try
            {
                if ((await request.ConfigureAwait(false)).Count > 0)
                {
                    _rules.Lose();
                }
            }
            catch (Exception failure)
            {
                _rules.Lose();
                receiver._unawaitedFailure ??= failure is ActorClusterException { Code: ErrorCodes.Conflict } ? null : failure;
            }
        }
    }
}
