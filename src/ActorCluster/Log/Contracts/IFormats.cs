namespace ActorCluster;

/// <summary>The log formats that a replica's members have agreed on.</summary>
internal interface IFormats
{
    /// <summary>The format of the last agreement that this node has applied, or 0.</summary>
    int Agreed { get; }

    /// <summary>Whether the members can apply a format. The first call that finds this records the agreement.</summary>
    ValueTask<bool> CanUseAsync(int format, CancellationToken cancellationToken);
}
