using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>A member that shares a group's events.</summary>
internal sealed class GroupReceiver(ClusterCalls calls, string path, string member, int max)
{
    public const int DefaultMaxEvents = 100;

    private const int WaitMs = 20_000;

    private static readonly TimeSpan LeaveWithin = TimeSpan.FromSeconds(2);

    public async IAsyncEnumerable<ReceivedEvent> ReceiveAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        ReceivedEvent? current = null;
        try
        {
            for (var isFirst = true; ; isFirst = false)
            {
                var batch = new Batch(this, member, await AskAsync(isFirst, cancellation).ConfigureAwait(false));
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
            await LeaveAsync(cancellation.IsCancellationRequested ? null : current).ConfigureAwait(false);
        }
    }

    /// <summary>A lost answer may have held events: the next attempt rejoins, and gets them again at once.</summary>
    private Task<JsonElement> AskAsync(bool isFirst, CancellationToken cancellation)
    {
        var attempts = 0;
        return new Attempts(calls, Repetition.Idempotent).RunAsync(
            node =>
            {
                var rejoin = attempts++ > 0 || isFirst;
                return node.SendAsync(
                    Post("receive", new { member, max, rejoin, create = isFirst, waitMs = rejoin ? 0 : WaitMs }), cancellation);
            },
            cancellation);
    }

    /// <param name="current">The event at which the application left its loop, mostly by an exception: that is a failed attempt.</param>
    private async Task LeaveAsync(ReceivedEvent? current)
    {
        using var patience = new CancellationTokenSource(LeaveWithin);
        try
        {
            if (current is { IsSettled: false })
            {
                await current.RefuseAsync("the member ended at this event", null, patience.Token).ConfigureAwait(false);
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

    /// <summary>The events of one answer.</summary>
    internal sealed class Batch(GroupReceiver receiver, string member, JsonElement answer)
    {
        private readonly List<long> _skipped = [];
        private volatile bool _isLost;

        private IEnumerable<JsonElement> All => answer.GetProperty("events").EnumerateArray();

        /// <summary>Leaves out events behind one of their key that is not acknowledged, and all once half of their time is over.</summary>
        public IEnumerable<ReceivedEvent> Events()
        {
            var (began, holdMs) = (Stopwatch.GetTimestamp(), answer.GetProperty("redeliverAfterMs").GetInt64());
            Dictionary<string, ReceivedEvent> lastOfKey = [];
            foreach (var next in All.Select(json => new ReceivedEvent(json, this)))
            {
                var isLate = lastOfKey.Count > 0 && Stopwatch.GetElapsedTime(began).TotalMilliseconds > holdMs / 2;
                var waits = next.Key.Length > 0 && lastOfKey.GetValueOrDefault(next.Key) is { IsAcknowledged: false };
                lastOfKey[next.Key] = next;
                if (_isLost || isLate || waits)
                {
                    _skipped.Add(next.Offset);
                }
                else
                {
                    yield return next;
                }
            }
        }

        public long[] From(long first) => [.. All.Select(json => json.GetProperty("offset").GetInt64()).SkipWhile(each => each != first)];

        public async Task SettleAsync(
            string verb, IReadOnlyList<long> offsets, string? reason, TimeSpan? delay, CancellationToken cancellation)
        {
            var (generation, delayMs) = (answer.GetProperty("generation").GetInt64(), (long?)delay?.TotalMilliseconds);
            try
            {
                await receiver.SendAsync(verb, new { member, generation, offsets, reason, delayMs }, cancellation).ConfigureAwait(false);
            }
            catch
            {
                _isLost = true;
                throw;
            }
        }

        public async Task ReleaseSkippedAsync(CancellationToken cancellation)
        {
            try
            {
                if (_skipped.Count > 0)
                {
                    await SettleAsync("release", _skipped, null, null, cancellation).ConfigureAwait(false);
                }
            }
            catch (ActorClusterException failure) when (failure.Code == ErrorCodes.Conflict)
            {
                // The member is fenced: the group has taken them back already.
            }
        }
    }
}
