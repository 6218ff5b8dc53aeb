using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits;

/// <summary>
/// The spaces from which a commit's keys, streams, locks and leases were loaded. In another space, the same version or revision could
/// match by chance, and the commit would apply one tenant's decision to another's data.
/// </summary>
internal sealed class CommitOrigins
{
    private Dictionary<(string? Space, Incarnation? Incarnation), (string Kind, Bytes Name)>? _firstBySpace;
    private Dictionary<ulong, string>? _firstStreamByLog;

    /// <summary>A restored cluster has the default space too, but not the same log.</summary>
    public void AddLog(ulong logId, string key)
    {
        if (logId != 0)
        {
            (_firstStreamByLog ??= []).TryAdd(logId, key);
        }
    }

    /// <summary>A value that the application has constructed or deserialized has no origin.</summary>
    public void Add(Attached<SpaceBinding>? origin, string kind, Bytes name)
    {
        if (origin?.Value is { } binding)
        {
            (_firstBySpace ??= []).TryAdd((binding.Space, binding.Incarnation), (kind, name));
        }
    }

    /// <returns>The calls, bound to the incarnation of the origins.</returns>
    /// <exception cref="ActorClusterException">Something is from another space than the one that the calls go to.</exception>
    public async Task<ClusterCalls> VerifyAsync(ClusterCalls calls, CancellationToken cancellation)
    {
        foreach (var ((space, incarnation), (kind, name)) in _firstBySpace ?? [])
        {
            if (space != calls.Space)
            {
                await RequireSameAsync(space, $"{kind} '{name}'", calls, cancellation).ConfigureAwait(false);
            }

            if (incarnation is not null && calls.Required?.Allows(incarnation) == false)
            {
                throw new ActorClusterException(ErrorCodes.Invalid, $"the space of {kind} '{name}' {Incarnation.Replaced}");
            }

            calls = incarnation is null ? calls : calls.BoundTo(new(calls.Space, incarnation));
        }

        if (_firstStreamByLog is { Count: > 1 })
        {
            var keys = string.Join("' or '", _firstStreamByLog.Values);
            throw new ActorClusterException(ErrorCodes.Invalid, $"the space of stream '{keys}' {Incarnation.Replaced}");
        }

        return _firstStreamByLog is null ? calls : calls with { RequiredLogId = _firstStreamByLog.Keys.Single() };
    }

    private static async Task RequireSameAsync(string? origin, string subject, ClusterCalls calls, CancellationToken cancellation)
    {
        var source = origin ?? await DefaultSpaceAsync(calls, cancellation).ConfigureAwait(false);
        var target = calls.Space ?? await DefaultSpaceAsync(calls, cancellation).ConfigureAwait(false);
        if (source != target)
        {
            throw new ActorClusterException(
                ErrorCodes.Invalid, $"{subject} is from space '{source}', and cannot be part of a commit in space '{target}'");
        }
    }

    private static async Task<string> DefaultSpaceAsync(ClusterCalls calls, CancellationToken cancellation)
    {
        var response = await calls.GetAsync($"{UsableSpaces.Path}?match={SpaceScope.Default}", cancellation).ConfigureAwait(false);
        return response.Read<UsableSpaces>().DefaultSpace;
    }
}
