using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Consumers;

/// <summary>Makes a named service the owner of a consumer's group. A claim that changes nothing writes nothing to the log.</summary>
internal sealed class GroupOwnership(ClusterCalls calls, ConsumerDefinition definition, ServiceClaims claims, ConsumerLog log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private volatile bool _hasClaimed;

    public bool HasClaimed => _hasClaimed;

    /// <summary>Changes no owner.</summary>
    /// <inheritdoc cref="ClaimAsync"/>
    public Task<string?> TryAsync(CancellationToken cancellation) =>
        SendAsync(claims.Next(isFirst: true) with { IsTrial = true }, cancellation);

    /// <returns>Why the service may not consume the group; null if it may.</returns>
    /// <exception cref="ActorClusterException">The cluster cannot tell, or the user may not consume the group.</exception>
    public async Task<string?> ClaimAsync(CancellationToken cancellation)
    {
        await claims.WhenStarted.WaitAsync(cancellation).ConfigureAwait(false);
        await calls.Gate.PassAsync(cancellation).ConfigureAwait(false);
        var refusal = await SendAsync(claims.Next(isFirst: !_hasClaimed), cancellation).ConfigureAwait(false);
        _hasClaimed |= refusal is null;
        return refusal;
    }

    /// <summary>Ends the receiving once another service has taken the group over. A claim also replaces one that a restore lost.</summary>
    public async Task CancelOnRefusalAsync(CancellationTokenSource receiving)
    {
        var cancellation = receiving.Token;
        for (string? refusal = null; refusal is null;)
        {
            await Task.Delay(Interval, calls.Clock, cancellation).ConfigureAwait(false);
            try
            {
                refusal = await ClaimAsync(cancellation).ConfigureAwait(false);
            }
            catch (ActorClusterException failure)
            {
                log.NotClaimed(failure.Message);
            }
        }

        await receiving.CancelAsync().ConfigureAwait(false);
    }

    private async Task<string?> SendAsync(OwnerClaim claim, CancellationToken cancellation)
    {
        var path = $"{TopicsClient.PathOf(definition.Topic, definition.Group)}/owner";
        try
        {
            await calls.SendAsync(new ApiRequest(HttpMethod.Put, path, Json.Lenient(claim)), Repetition.Read, cancellation)
                .ConfigureAwait(false);
            return null;
        }
        catch (ActorClusterException refused) when (refused.Code == ErrorCodes.Conflict)
        {
            return refused.Message;
        }
    }
}
