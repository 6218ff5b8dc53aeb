using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>The erased streams of a topic. An erasure is no event, so a subscription does not show it.</summary>
internal sealed class ErasureList(ClusterCalls calls, string topic)
{
    private const ulong FnvOffset = 14695981039346656037;
    private const ulong FnvPrime = 1099511628211;

    /// <summary>See <see cref="ErasedStream.KeyHash"/>.</summary>
    public static string HashOf(string key)
    {
        var hash = FnvOffset;
        foreach (var octet in Encoding.UTF8.GetBytes(key))
        {
            hash = (hash ^ octet) * FnvPrime;
        }

        hash = (hash ^ byte.MaxValue) * FnvPrime;
        return $"{hash:x16}";
    }

    public static ActorClusterException Unsupported() =>
        new(ErrorCodes.NotFound, "an aggregate's table needs nodes of release 0.8 or later");

    /// <param name="from">Empty for the first page.</param>
    /// <param name="max">The size of the page.</param>
    /// <param name="cancellation">Gives up.</param>
    public async Task<ErasuresReply> ReadAsync(string from, int max, CancellationToken cancellation)
    {
        var page = await calls.FindAsync(ProjectionSource.ErasuresPath(topic, from, max), cancellation).ConfigureAwait(false);
        return page?.Read<ErasuresReply>() ?? throw Unsupported();
    }
}
