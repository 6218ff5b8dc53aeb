using System.Globalization;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>The erased streams of a topic. An erasure is no event, so a subscription does not show it.</summary>
internal sealed class ErasureList(ClusterCalls calls, string topic)
{
    /// <summary>Begins the position of a page of the feed. No hash does.</summary>
    private const string InFeed = ">";

    public static string HashOf(string key) => StreamErasure.HashOf(key);

    /// <param name="from">Empty for the first page.</param>
    /// <param name="max">The size of the page.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<ErasuresReply> ReadAsync(string from, int max, CancellationToken cancellation)
    {
        var page = await calls.GetAsync(ProjectionSource.ErasuresPath(topic, from, max), cancellation).ConfigureAwait(false);
        return page.Read<ErasuresReply>();
    }

    /// <summary>The next erasures after one, in their order.</summary>
    public async Task<ErasuresReply> ReadAfterAsync(long erasure, int max, CancellationToken cancellation)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"{ProjectionSource.ErasuresPath(topic, from: "", max)}&after={erasure}");
        return (await calls.GetAsync(path, cancellation).ConfigureAwait(false)).Read<ErasuresReply>();
    }

    /// <summary>Whether the feed has an erasure. It loses one by a restore, or with its topic.</summary>
    public async Task<bool> HasAsync(long erasure, CancellationToken cancellation) =>
        erasure > 0 && (await ReadAfterAsync(erasure, max: 1, cancellation)).IsContinuation;

    /// <summary>
    /// A page of the streams that were erased since an erasure. It lists all erased streams unless the feed has that erasure, which it
    /// lacks after an upgrade, a restore or the topic's deletion.
    /// </summary>
    /// <param name="followed">That erasure; null if the log has no feed yet.</param>
    /// <param name="from">Empty for the first page.</param>
    /// <param name="max">The size of the page.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<ErasuresReply> ReadSinceAsync(long? followed, string from, int max, CancellationToken cancellation)
    {
        var isInFeed = from.StartsWith(InFeed, StringComparison.Ordinal);
        var after = isInFeed ? long.Parse(from[InFeed.Length..], CultureInfo.InvariantCulture) : from == "" ? followed : null;
        if (after is not > 0 || await ReadAfterAsync(after.Value, max, cancellation) is not { IsContinuation: true } page)
        {
            return await ReadAsync(isInFeed ? "" : from, max, cancellation);
        }

        var latest = page.Streams.Reverse().DistinctBy(each => each.KeyHash);
        return page with { Streams = [.. latest], Next = page.Next is null ? null : InFeed + page.Next };
    }
}
