namespace ActorCluster.IO;

/// <summary>A file of the node's data is corrupt or missing. Unlike after a failed read, a restart does not help.</summary>
internal sealed class DamagedFileException(string path, string problem)
    : IOException($"{path} {problem}; 'actorcluster member repair' gets this node's data from the other members")
{
    public string Problem { get; } = $"{path} {problem}";

    /// <summary>The file belongs to the running store, and is not an event file.</summary>
    public bool IsOfStore { get; init; }
}
