namespace ActorCluster.Client.Hosting.Services;

/// <summary>Something of a host's that outlives it and belongs to one cluster, such as a database.</summary>
internal interface IClusterMemory
{
    /// <summary>Names both clusters if the last comparison has found that the host's is another one; otherwise null.</summary>
    string? Problem { get; }

    /// <summary>Updates the <see cref="Problem"/>, and changes nothing. It finds none while its own store cannot be read.</summary>
    /// <exception cref="ActorClusterException">The cluster cannot be asked.</exception>
    Task CompareAsync(CancellationToken cancellation);
}
