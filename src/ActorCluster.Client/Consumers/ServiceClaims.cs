using ActorCluster.Client.Messages;

namespace ActorCluster.Client.Consumers;

/// <summary>What a named service's consumers and worker need to claim their names.</summary>
internal sealed class ServiceClaims(OwnerClaim claim)
{
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool HasTakeovers { get; } = claim.Agreements?.Any(each => each.IsTakeover) == true;

    /// <summary>Completes when no name has failed the host's start. A failed start must not take a name from a working service.</summary>
    public Task WhenStarted => _started.Task;

    /// <summary>Only a process's first claim takes a name over, or two services that both declare that would take turns.</summary>
    public OwnerClaim Next(bool isFirst) => isFirst ? claim : claim.WithoutTakeovers();

    public void NoteStarted() => _started.TrySetResult();
}
