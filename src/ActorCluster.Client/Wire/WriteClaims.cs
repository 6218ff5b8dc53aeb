using System.Collections.Concurrent;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;

namespace ActorCluster.Client.Wire;

/// <summary>
/// Asks the nodes whether a named service may write to a topic, or put a schedule. An aggregate's append claims its topic, and any other
/// write only asks. A decision is used for five seconds, as long as a consumer's is. Thread-safe.
/// </summary>
internal sealed class WriteClaims
{
    private const int MaxKept = 10_000;

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<(string? Space, string Collection, string Name), Decision> _decisions = [];
    private long _asked;

    /// <summary>Null for a client of no named service.</summary>
    public OwnerClaim? Claim { get; set; }

    public static WriteClaims Of(ClusterCalls calls) => calls.State.Get<WriteClaims>();

    /// <summary>Does nothing for null.</summary>
    /// <exception cref="ActorClusterException">There is a refusal.</exception>
    public static void ThrowIfAny(string? refusal)
    {
        if (refusal is not null)
        {
            throw new ActorClusterException(ErrorCodes.PermissionDenied, refusal);
        }
    }

    /// <exception cref="ActorClusterException">Another service owns the topic, or the cluster cannot tell.</exception>
    public static async ValueTask RequireAsync(ClusterCalls calls, string topic, bool claims, CancellationToken cancellation) =>
        ThrowIfAny(await Of(calls).AskAsync(calls, "topics", topic, claims, cancellation).ConfigureAwait(false));

    /// <param name="calls">Tell the space.</param>
    /// <param name="collection">topics or schedules.</param>
    /// <param name="name">The name in it.</param>
    /// <param name="claims">Whether the service becomes an owner.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <returns>Why the service may not write; null if it may.</returns>
    public async ValueTask<string?> AskAsync(
        ClusterCalls calls, string collection, string name, bool claims, CancellationToken cancellation)
    {
        if (Claim is null)
        {
            return null;
        }

        var key = (calls.Space, collection, name);
        var now = calls.Clock.GetTimestamp();
        var known = _decisions.GetValueOrDefault(key);
        if (known is { Refusal: null } && (known.HasClaimed || !claims) && calls.Clock.GetElapsedTime(known.AskedAt, now) < Lifetime)
        {
            return null;
        }

        // A build that may yet be refused claims nothing.
        await calls.Gate.PassAsync(cancellation).ConfigureAwait(false);
        var hasClaimed = known?.HasClaimed == true;
        var claim = (hasClaimed ? Claim.WithoutTakeovers() : Claim) with { IsTrial = !claims };
        var request = new ApiRequest(HttpMethod.Put, $"/v1/{collection}/{ApiRequest.Escape("name", name)}/owner", Json.Lenient(claim));
        string? refusal;
        try
        {
            refusal = (await calls.SendAsync(request, Repetition.Read, cancellation).ConfigureAwait(false)).Read<ClaimDecision>().Refusal;
        }
        catch (ActorClusterException other) when (other.Code is ErrorCodes.PermissionDenied or ErrorCodes.Invalid or ErrorCodes.NotFound)
        {
            // The write itself meets the same cause, and describes it better.
            return null;
        }

        ForgetSomeTrials();
        _decisions[key] = new(now, hasClaimed || (claims && refusal is null), refusal);
        return refusal;
    }

    /// <summary>A claim is remembered, so that it takes its name over only once.</summary>
    private void ForgetSomeTrials()
    {
        foreach (var trial in Interlocked.Increment(ref _asked) % MaxKept == 0 ? _decisions.Where(each => !each.Value.HasClaimed) : [])
        {
            _decisions.TryRemove(trial);
        }
    }

    private sealed record Decision(long AskedAt, bool HasClaimed, string? Refusal);
}
