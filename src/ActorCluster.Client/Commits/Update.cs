namespace ActorCluster.Client.Commits;

/// <summary>What one call asks of a stream.</summary>
/// <param name="Topic">The stream's topic.</param>
/// <param name="Key">The stream's key.</param>
/// <param name="Decide">The application's decision; null for a load.</param>
internal sealed record Update<T>(string Topic, string Key, Func<T?, Task<IEnumerable<object>>>? Decide)
    where T : class
{
    /// <summary>Null if repeats are not to be recognized.</summary>
    public string? RequestId { get; private init; }

    /// <summary>Whether the caller expects a stream without events.</summary>
    public bool ExpectsNew { get; init; }

    /// <summary>Whether the application gets the new state before its events are stored.</summary>
    public bool ShowsState { get; init; } = true;

    public Update<T> Once(string requestId) => this with { RequestId = RequestIds.Checked(requestId) };
}
