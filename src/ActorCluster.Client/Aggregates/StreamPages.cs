using System.Collections.ObjectModel;
using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Aggregates;

/// <param name="Version">The stream's version.</param>
/// <param name="Events">The events of the page.</param>
/// <param name="Next">The version at which the next page begins; null if this is the last.</param>
/// <param name="Snapshot">The snapshot before the page, if one was asked for and exists.</param>
internal sealed record StreamResponse(long Version, StreamEvent[] Events, long? Next, SnapshotReply? Snapshot)
{
    /// <summary>Whether the page begins after the cached state that the request has named.</summary>
    public bool IsContinuation { get; init; }

    /// <inheritdoc cref="FoldedStream.LogId"/>
    public ulong LogId { get; init; }

    /// <summary>Whether a later commit can confirm a cached state. Only a decision's read is told.</summary>
    public bool ConfirmsCachedStates { get; init; }

    /// <summary>Whether the stream has each of the request IDs that the read has named.</summary>
    public IReadOnlyDictionary<string, bool> Requests { get; init; } = ReadOnlyDictionary<string, bool>.Empty;
}

/// <summary>The snapshot that a read asks for.</summary>
internal sealed record SnapshotName(string Name, string Tag)
{
    public string Query => $"&snapshot={Uri.EscapeDataString(Name)}&tag={Tag}";
}

/// <param name="Key">The stream's key.</param>
/// <param name="Cached">The state after which the reader wants to continue; null if it has none.</param>
/// <param name="Claim">Null unless a decision reads the stream. Then it is how long other clients' decisions are to wait.</param>
internal readonly record struct WantedStream(string Key, FoldedStream? Cached = null, TimeSpan? Claim = null)
{
    /// <summary>The request IDs to look up; null for none.</summary>
    public IEnumerable<string>? Requests { get; init; }
}

/// <summary>Reads streams page by page.</summary>
internal sealed class StreamPages(ClusterCalls calls)
{
    private const int MaxKeys = 1000;
    private const int MaxLengthOfKeys = 32_000;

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

    public async Task<StreamResponse> ReadAsync(string path, ReadLevel? level, CancellationToken cancellation) =>
        PageOf(await calls.GetAsync(path, cancellation, level).ConfigureAwait(false));

    /// <summary>The first page of a stream, which begins after the cached state or the snapshot if the stream has that.</summary>
    public Task<StreamResponse> ReadFirstAsync(string topic, WantedStream wanted, SnapshotName? snapshot, CancellationToken cancellation)
    {
        var path = PathOf(topic, wanted.Key) + snapshot?.Query;
        if (path.Length > ApiRequest.MaxPathLength)
        {
            // This fails, as any later page would. So no aggregate begins under such a key.
            return ReadAsync(path, level: null, cancellation);
        }

        return new Attempts(calls.For(level: null), Repetition.Read).RunAsync(AskAsync, cancellation);

        async Task<StreamResponse> AskAsync(NodeCalls node)
        {
            var request = RequestOf(topic, [wanted], snapshot);
            request.Requests.Add(wanted.Requests ?? []);
            if (wanted.Claim is { } claim)
            {
                request.Decider = calls.State.Get<Decider>().Number;
                request.ClaimMs = (int)claim.TotalMilliseconds;
            }

            var response = await node.CallAsync(TopicMethods.ReadStreams, request, P.ReadStreamsResponse.Parser, null, cancellation)
                .ConfigureAwait(false);
            var page = PageOf(response.Streams[0], response.LogId) with { ConfirmsCachedStates = response.ConfirmsCachedStates };
            return request.Requests.Count == 0 ? page : page with { Requests = AnswersOf(request, response) };
        }
    }

    /// <summary>The first pages of as many of the leading keys as fit into one call, and at least one.</summary>
    /// <returns>The pages, and the topic's last offset at that moment.</returns>
    public async Task<(List<StreamResponse> Pages, long LastOffset)> ReadManyAsync(
        string topic, IEnumerable<WantedStream> streams, SnapshotName? snapshot, CancellationToken cancellation)
    {
        var request = RequestOf(topic, streams, snapshot);
        var response = await calls.CallAsync(TopicMethods.ReadStreams, request, P.ReadStreamsResponse.Parser, Repetition.Read, cancellation)
            .ConfigureAwait(false);
        return ([.. response.Streams.Select(page => PageOf(page, response.LogId))], response.LastOffset);
    }

    private static Dictionary<string, bool> AnswersOf(P.ReadStreamsRequest request, P.ReadStreamsResponse response)
    {
        var known = response.KnownRequests.Ids.ToHashSet();
        return request.Requests.Distinct().ToDictionary(id => id, known.Contains);
    }

    private static P.ReadStreamsRequest RequestOf(string topic, IEnumerable<WantedStream> streams, SnapshotName? snapshot)
    {
        var request = new P.ReadStreamsRequest { Topic = topic, Snapshot = snapshot?.Name ?? "", Tag = snapshot?.Tag ?? "" };
        var length = 0;
        foreach (var (key, cached, _) in streams)
        {
            request.Keys.Add(key);
            if (cached is not null)
            {
                request.Known.Add(new P.KnownEvent { Key = key, LogId = cached.LogId, Version = cached.Version, Offset = cached.Offset });
            }

            length += key.Length;
            if (request.Keys.Count == MaxKeys || length > MaxLengthOfKeys)
            {
                break;
            }
        }

        return request;
    }

    private StreamResponse PageOf(P.StreamPage page, ulong logId)
    {
        StreamEvent[] events = [.. page.Events.Select(each => new StreamEvent(each, each.Version) { Values = calls.Values })];
        var snapshot = page.SnapshotVersion > 0 ? new SnapshotReply(page.SnapshotVersion, page.Snapshot.ToByteArray()) : null;
        return new(page.Version, events, page.NextVersion > 0 ? page.NextVersion : null, snapshot)
        {
            IsContinuation = page.IsContinuation,
            LogId = logId,
        };
    }

    private StreamResponse PageOf(JsonElement json)
    {
        var events = json.GetProperty("events").EnumerateArray()
            .Select(each => new StreamEvent(EventWire.EventOf(each), each.GetProperty("version").GetInt64()) { Values = calls.Values });
        var snapshot = json.Optional("snapshot")?.Read<SnapshotReply>();
        return new(json.Read<long>("version"), [.. events], json.Optional("nextVersion")?.GetInt64(), snapshot);
    }

    /// <summary>Names a client to the nodes, which let its loads pass its own claims.</summary>
    private sealed class Decider
    {
        public long Number { get; } = Random.Shared.NextInt64(1, long.MaxValue);
    }
}
