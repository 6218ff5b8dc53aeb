namespace ActorCluster.Client;

/// <summary>The deletion of a key. A handler of this class gets every event that <see cref="Event.IsTombstone"/>.</summary>
/// <param name="Key">The deleted key.</param>
public sealed record Tombstone(string Key);
