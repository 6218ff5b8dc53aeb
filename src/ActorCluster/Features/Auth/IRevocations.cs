namespace ActorCluster.Auth;

/// <summary>Hides the spaces, which are in a higher layer and follow the users of the default space.</summary>
internal interface IRevocations
{
    /// <summary>Waits until all spaces know of a change that has taken access away. Returns why one may not; null if all do.</summary>
    Task<string?> SpreadAsync(CancellationToken cancellation);
}
