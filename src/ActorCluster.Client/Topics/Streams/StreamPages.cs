using System.Runtime.CompilerServices;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Streams;

/// <param name="Version">The stream's version.</param>
/// <param name="Events">The events of the page.</param>
/// <param name="Next">The version at which the next page begins; null if this is the last.</param>
/// <param name="Snapshot">The snapshot before the page, if one was asked for and exists.</param>
internal sealed record StreamResponse(long Version, StreamEvent[] Events, long? Next, SnapshotReply? Snapshot);

/// <summary>Reads a stream over HTTP.</summary>
internal sealed class StreamPages(ClusterCalls calls)
{
    public static string PathOf(string topic, string key, string part = "") =>
        $"{TopicsClient.PathOf(topic)}/stream{part}?key={Uri.EscapeDataString(EventWire.Checked(key))}";

    /// <summary>
    /// The events of a first page and of the pages after it, up to the first page's version. Later pages are linearizable, because they may
    /// come from another node.
    /// </summary>
    public async IAsyncEnumerable<StreamEvent[]> FollowAsync(
        string path, StreamResponse page, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var end = page.Version;
        yield return page.Events;
        while (page.Next is { } next && next <= end)
        {
            page = await ReadAsync($"{path}&from={next}", level: null, cancellation).ConfigureAwait(false);
            if (page.Events.FirstOrDefault()?.Version != next)
            {
                throw new ActorClusterException(ErrorCodes.Conflict, "the stream was erased while it was read");
            }

            yield return Array.FindAll(page.Events, each => each.Version <= end);
        }
    }

    public async Task<StreamResponse> ReadAsync(string path, ReadLevel? level, CancellationToken cancellation)
    {
        var json = await calls.GetAsync(path, cancellation, level).ConfigureAwait(false);
        var events = json.GetProperty("events").EnumerateArray()
            .Select(each => new StreamEvent(EventWire.EventOf(each), each.GetProperty("version").GetInt64()) { Values = calls.Values });
        var snapshot = json.Optional("snapshot")?.Read<SnapshotReply>();
        return new(json.Read<long>("version"), [.. events], json.Optional("nextVersion")?.GetInt64(), snapshot);
    }
}
