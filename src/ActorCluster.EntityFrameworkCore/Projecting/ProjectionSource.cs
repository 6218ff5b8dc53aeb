using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>The end of a topic at one moment.</summary>
/// <param name="LastOffset">0 if it has no events.</param>
internal sealed record TopicEnd(long LastOffset)
{
    /// <summary>Whether <see cref="LastAtUnixMs"/> is known. It is not through a mock or a wrapper of the client.</summary>
    public bool HasTime { get; init; }

    /// <summary>The publish time of the last event; null if that is gone.</summary>
    public long? LastAtUnixMs { get; init; }

    /// <summary>Changes with each erasure; null through a mock or a wrapper.</summary>
    public long? LastErasure { get; init; }

    /// <summary>Whether the log lists new erasures in their order. It does from its first agreement on a format.</summary>
    public bool HasFeed { get; init; }

    /// <summary>When the space's name passed to its present tenant; null in the default space.</summary>
    public long? Tenant { get; init; }

    public bool IsPaused { get; init; }

    public bool IsOfOtherTenant(ProjectionProgress progress) => progress.Tenant is { } filled && Tenant is { } present && filled != present;
}

/// <summary>Reads a projection's topic, and checks that it still continues the projection's position.</summary>
internal sealed class ProjectionSource(HostCluster cluster, string topic)
{
    public static string ErasuresPath(string topic, string from, int max) => $"{TopicsClient.PathOf(topic)}/erasures?max={max}&from={from}";

    /// <summary>One call, with the host's own client.</summary>
    public async Task<TopicEnd> ReadEndAsync(CancellationToken cancellation)
    {
        // The response names the tenant. The node refuses the request if the caller is bound to an earlier one.
        var calls = cluster.Client?.Calls.Bound();
        var path = ErasuresPath(topic, from: "", max: 0);
        var reply = calls is null ? null : (await calls.GetAsync(path, cancellation).ConfigureAwait(false)).Read<ErasuresReply>();
        var last = reply?.LastOffset ?? (await cluster.Api.Topics.GetAsync(topic, cancellation).ConfigureAwait(false))?.LastOffset ?? 0;
        return new(last)
        {
            HasTime = reply?.LastOffset is not null,
            LastAtUnixMs = reply?.LastAtUnixMs,
            LastErasure = reply?.LastErasure,
            HasFeed = reply?.HasFeed == true,
            IsPaused = reply?.IsPaused == true,
            Tenant = calls?.Binding?.Incarnation?.TenantSinceUnixMs,
        };
    }

    /// <summary>
    /// False if the position is an earlier tenant's, or from before a restore. A position before the end passes, because it can reach the
    /// end only after a takeover, which looks closer. Read the progress before the end.
    /// </summary>
    public async ValueTask<bool> MayContinueAsync(ProjectionProgress progress, TopicEnd end, CancellationToken cancellation)
    {
        if (end.IsOfOtherTenant(progress) || progress.Position > end.LastOffset)
        {
            return false;
        }

        if (progress.Position < end.LastOffset || progress.PublishedAtUnixMs is not { } applied)
        {
            return true;
        }

        return end.HasTime
            ? (end.LastAtUnixMs ?? applied) == applied
            : !await IsRestoredAsync(progress, cancellation).ConfigureAwait(false);
    }

    /// <summary>Whether the topic has gone back: it ends before the position, or has another event there.</summary>
    public async Task<bool> IsRestoredAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        var end = await ReadEndAsync(cancellation).ConfigureAwait(false);
        var first = await FirstOffsetAsync(end, cancellation).ConfigureAwait(false);
        return progress.Position > end.LastOffset || await HasOtherEventAsync(progress, first, cancellation).ConfigureAwait(false);
    }

    /// <summary>In a topic that has gone back: the offset before the events that are newer than the last applied one.</summary>
    public async Task<long> FindLastKeptAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        var last = (await ReadEndAsync(cancellation).ConfigureAwait(false)).LastOffset;
        var since = TopicStart.Time(DateTimeOffset.FromUnixTimeMilliseconds((progress.PublishedAtUnixMs ?? 0) + 1));
        return (await FindAsync(since, cancellation).ConfigureAwait(false))?.Offset - 1 ?? last;
    }

    /// <summary>A deleted topic keeps its last offset, and goes on from there.</summary>
    public async Task<long> FirstOffsetAsync(TopicEnd end, CancellationToken cancellation) =>
        (await cluster.Api.Topics.GetAsync(topic, cancellation).ConfigureAwait(false))?.FirstOffset ?? end.LastOffset + 1;

    /// <inheritdoc cref="FirstOffsetAsync(TopicEnd, CancellationToken)"/>
    public async Task<long> FirstOffsetAsync(CancellationToken cancellation) =>
        await FirstOffsetAsync(await ReadEndAsync(cancellation).ConfigureAwait(false), cancellation).ConfigureAwait(false);

    public async Task<bool> IsCompactedAsync(CancellationToken cancellation) =>
        (await cluster.Api.Topics.GetAsync(topic, cancellation).ConfigureAwait(false))?.Options.Compact == true;

    /// <summary>For a local projection, which has been promised every event from an offset on.</summary>
    /// <exception cref="ActorClusterException">The topic has lost some of them, or may have.</exception>
    public async Task RequireEveryEventAsync(long from, CancellationToken cancellation)
    {
        await RequireFirstEventsAsync(from, cancellation).ConfigureAwait(false);
        if (await IsCompactedAsync(cancellation).ConfigureAwait(false))
        {
            throw new ActorClusterException(
                ErrorCodes.Compacted, $"the projection needs all events of topic '{topic}', but that is compacted");
        }
    }

    /// <exception cref="ActorClusterException">The topic begins after the offset.</exception>
    public async Task RequireFirstEventsAsync(long from, CancellationToken cancellation)
    {
        var first = await FirstOffsetAsync(cancellation).ConfigureAwait(false);
        if (first > from)
        {
            throw new ActorClusterException(
                ErrorCodes.Compacted,
                $"the projection needs all events of topic '{topic}', but retention or a deletion has removed offsets {from} to "
                + $"{first - 1}: rebuild it from offset {first} to continue without them");
        }
    }

    /// <exception cref="ActorClusterException">The next event is removed, or the topic has other events than the applied ones.</exception>
    public async Task RequireAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        if (!await ContinuesAsync(progress, cancellation).ConfigureAwait(false))
        {
            throw Discontinued(progress);
        }
    }

    /// <summary>False if the topic is missing, ends before the position, or has another event there.</summary>
    /// <exception cref="ActorClusterException">Retention has removed the next event.</exception>
    public async Task<bool> ContinuesAsync(ProjectionProgress progress, CancellationToken cancellation)
    {
        var summary = await cluster.Api.Topics.GetAsync(topic, cancellation).ConfigureAwait(false);
        var isAtStartOfRebuild = progress is { Position: > 0, PublishedAtUnixMs: null };
        if (summary is null && isAtStartOfRebuild)
        {
            // The rebuild has accepted the topic's deletion, and the next event follows the deleted ones.
            return progress.Position == (await ReadEndAsync(cancellation).ConfigureAwait(false)).LastOffset;
        }

        if (summary?.FirstOffset is { } first && progress.Position + 1 < first)
        {
            throw new ActorClusterException(
                ErrorCodes.Compacted,
                $"retention has removed offsets {progress.Position + 1} to {first - 1} of topic '{topic}', which the projection needs: "
                + $"rebuild it from offset {first} to continue without them");
        }

        return progress.Position <= (summary?.LastOffset ?? 0)
            && !await HasOtherEventAsync(progress, summary?.FirstOffset ?? 1, cancellation).ConfigureAwait(false);
    }

    public ActorClusterException Discontinued(ProjectionProgress progress) => new(
        ErrorCodes.Conflict,
        $"topic '{topic}' does not continue from offset {progress.Position}: "
        + "if it or its space was deleted or restored, rebuild the projection");

    /// <summary>The first event at or after a start, which differs from an offset after an erasure; null at the topic's end.</summary>
    public async Task<Event?> FindAsync(TopicStart from, CancellationToken cancellation) =>
        await cluster.Api.Topics.ReadAsync(topic, from, cancellationToken: cancellation)
            .FirstOrDefaultAsync(cancellation).ConfigureAwait(false);

    public Task<Event?> FindNextAsync(ProjectionProgress progress, CancellationToken cancellation) =>
        FindAsync(TopicStart.Offset(progress.Position + 1), cancellation);

    /// <summary>Detects a restored topic that has already grown beyond the position.</summary>
    private async Task<bool> HasOtherEventAsync(ProjectionProgress progress, long firstOffset, CancellationToken cancellation) =>
        progress.Position >= firstOffset && progress.PublishedAtUnixMs is { } applied
        && await FindAsync(TopicStart.Offset(progress.Position), cancellation).ConfigureAwait(false) is { } found
        && found.Offset == progress.Position
        && found.At.ToUnixTimeMilliseconds() != applied;
}
