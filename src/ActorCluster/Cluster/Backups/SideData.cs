namespace ActorCluster.Backups;

/// <summary>A backup's data beside the log's state: that of each <see cref="IDataBesideLog"/>.</summary>
/// <param name="Records">The data.</param>
/// <param name="Gaps">The data that is or may be missing.</param>
/// <param name="Warning">Names the gaps, and read models that a restore cannot rebuild; empty if there are none.</param>
internal sealed record SideData(IAsyncEnumerable<SideRecord> Records, IReadOnlyList<string> Gaps, string Warning)
{
    /// <summary>The records of the replica itself, without the other spaces.</summary>
    public IReadOnlyList<SideRecord> OwnRecords { get; init; } = [];

    /// <summary>The spaces that could not be saved. It is complete once <see cref="Records"/> has been read.</summary>
    public IReadOnlyList<MissingSpace> MissingSpaces { get; init; } = [];
}
