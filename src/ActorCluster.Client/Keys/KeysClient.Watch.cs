using System.Runtime.CompilerServices;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Keys;

namespace ActorCluster.Client;

/// <content>Watches.</content>
internal sealed partial class KeysClient
{
    /// <inheritdoc />
    public IAsyncEnumerable<KeyChange> WatchAsync(Bytes key, WatchOptions? options = null, CancellationToken cancellationToken = default) =>
        new ScopedSequence<KeyChange>(ChangesAsync(key, options, cancellationToken));

    private async IAsyncEnumerable<KeyChange> ChangesAsync(
        Bytes key, WatchOptions? options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        options ??= new WatchOptions();
        ArgumentOutOfRangeException.ThrowIfNegative(options.From);
        var keys = options.IsPrefix ? PagesOf(key) : new RangeRequest { Key = Wire(key) };
        var bound = Bound();
        var now = await bound.ReadFirstKeyAsync(keys, cancellationToken).ConfigureAwait(false);
        var watch = new WatchCreation
        {
            Key = keys.Key,
            RangeEnd = keys.RangeEnd,
            StartRevision = options.From > 0 ? options.From : now.Header.Revision + 1,
            PrevKv = options.WithPrevious,
            ProgressNotify = true,
        };
        keys.Revision = watch.StartRevision - 1;
        if (options.WithExisting && keys.Revision > 0)
        {
            await foreach (var existing in bound.ListAsync(keys, level: null, cancellationToken).ConfigureAwait(false))
            {
                yield return new KeyChange(existing.Key, existing.ModRevision, existing, null);
            }
        }

        var revision = 0L;
        await foreach (var change in FollowAsync(watch, now.Header.ClusterId, cancellationToken).ConfigureAwait(false))
        {
            // Not within a transaction: a watch that goes on at the next revision would miss the rest of it.
            if (change.Kv.ModRevision != revision)
            {
                cancellationToken.ThrowIfCancellationRequested();
                revision = change.Kv.ModRevision;
            }

            var current = change.IsDeletion ? null : bound.Found(change.Kv);
            var previous = change.PrevKv is null ? null : bound.Found(change.PrevKv);
            yield return new KeyChange(change.Kv.Key.Memory, change.Kv.ModRevision, current, previous);
        }
    }

    /// <summary>Completes when the key that was created at a revision has been deleted.</summary>
    internal async Task WhenGoneAsync(Bytes key, long createRevision, CancellationToken cancellationToken)
    {
        var now = await RangeAsync(new RangeRequest { Key = Wire(key) }, level: null, cancellationToken).ConfigureAwait(false);
        if (now.Kvs is [var found] && found.CreateRevision == createRevision)
        {
            var watch = new WatchCreation { Key = found.Key, StartRevision = now.Header.Revision + 1 };
            await foreach (var change in FollowAsync(watch, now.Header.ClusterId, cancellationToken).ConfigureAwait(false))
            {
                if (change.IsDeletion)
                {
                    return;
                }
            }
        }
    }

    private static async Task<(GrpcStream<WatchResponse> Stream, WatchResponse First)> OpenAsync(
        NodeCalls node, WatchCreation watch, Attempts attempts, CancellationToken cancellationToken)
    {
        try
        {
            var stream = await GrpcStream<WatchResponse>
                .OpenAsync(node, "/etcdserverpb.Watch/Watch", new WatchRequest { Create = watch }, WatchResponse.Parser, cancellationToken)
                .ConfigureAwait(false);
            return (stream, await stream.RequireNextAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (CallFailedException refused) when (refused is { Code: ErrorCodes.Unavailable, IsUnreachable: false, MayBeDone: false })
        {
            attempts.SpareOneRound(); // The node lives but has no leader. A watch waits for one as long as it takes.
            throw;
        }
    }

    private static ActorClusterException WhyCanceled(WatchResponse response, long next) => response.CompactRevision > 0
        ? new(ErrorCodes.Compacted, $"revision {next} is compacted: a watch can begin at {response.CompactRevision}; read the keys anew")
        : new(ErrorCodes.Invalid, response.CancelReason);

    /// <summary>Learns the current revision without having the node count all keys of a prefix.</summary>
    private async Task<RangeResponse> ReadFirstKeyAsync(RangeRequest keys, CancellationToken cancellationToken)
    {
        try
        {
            return await RangeAsync(new RangeRequest { Key = keys.Key }, level: null, cancellationToken).ConfigureAwait(false);
        }
        catch (ActorClusterException e) when (e.Code == ErrorCodes.PermissionDenied && !keys.RangeEnd.IsEmpty)
        {
            // The refusal of the whole range names the permission that the watch needs.
            return await RangeAsync(keys, level: null, cancellationToken).ConfigureAwait(false);
        }
    }

    private async IAsyncEnumerable<WatchEvent> FollowAsync(
        WatchCreation watch, ulong clusterId, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var attempts = new Attempts(_calls.Pinned(), Repetition.Read);
        while (true)
        {
            var opened = await attempts
                .RunAsync(node => OpenAsync(node, watch, attempts, cancellation), cancellation).ConfigureAwait(false);
            using var stream = opened.Stream;
            if (opened.First is { Canceled: true, CompactRevision: 0 })
            {
                // A refused watch has only etcd's text. A read of the same keys fails with the code and the reason.
                var keys = new RangeRequest { Key = watch.Key, RangeEnd = watch.RangeEnd, Limit = 1 };
                await RangeAsync(keys, level: null, cancellation).ConfigureAwait(false);
            }

            // After a restore, the revisions that this watch has seen are used again for other changes.
            if (!opened.First.Canceled && opened.First.Header.ClusterId != clusterId)
            {
                throw new ActorClusterException(
                    ErrorCodes.Compacted, "the watch has reached another cluster, perhaps one restored from a backup; read the keys anew");
            }

            for (var next = opened.First; next is not null; next = await stream.NextAsync(cancellation).ConfigureAwait(false))
            {
                foreach (var change in next.Canceled ? throw WhyCanceled(next, watch.StartRevision) : next.Events)
                {
                    yield return change;
                }

                watch.StartRevision = next.Created ? watch.StartRevision : next.Header.Revision + 1;
            }

            var failure = stream.Failure ?? CallFailedException.Lost("the node has ended the watch");
            await attempts.AfterAsync(failure, cancellation).ConfigureAwait(false);
        }
    }
}
