namespace ActorCluster.Client.Administration;

/// <summary>How a space is restored from a backup.</summary>
public sealed class SpaceRestoreOptions
{
    /// <summary>The space's name in the backup; null: the same name, or without <see cref="Replace"/> the only space there.</summary>
    public string? FromSpace { get; init; }

    /// <summary>Whether a space of this name may exist. It keeps its permissions, and its nodes put its data aside.</summary>
    public bool Replace { get; init; }

    /// <summary>Whether the space begins paused, which it does with null; see <see cref="ISpacesClient.PauseAsync"/>.</summary>
    public bool? Paused { get; init; }

    /// <summary>3 or 5; null: as in the replaced space, or else 3.</summary>
    public int? Replicas { get; init; }

    /// <summary>The limit of all its data, or 0 for none; null: as in the replaced space, or else none.</summary>
    public long? QuotaBytes { get; init; }

    /// <summary>Null: as in the replaced space, else none.</summary>
    public SpaceRateLimit? RateLimit { get; init; }

    /// <summary>
    /// States that these members are stopped, and not merely cut off. If most nodes of the old space do not respond, they could still
    /// serve it, so the request is refused unless all of those are named here.
    /// </summary>
    public IReadOnlyList<string> GoneNodes { get; init; } = [];

    /// <summary>The space's original name, if the backup is an extract that no longer has it.</summary>
    internal string? ExtractOf { get; init; }
}

/// <summary>The state from which a space is rebuilt.</summary>
/// <param name="Survivor">The member whose replica has the newest log.</param>
/// <param name="Revision">The revision of its keys.</param>
/// <param name="LastWrite">The time of its last write.</param>
/// <param name="LostNodes">The members whose replicas are down, empty or damaged. They may have had later writes.</param>
/// <param name="Warnings">What may be lost.</param>
public sealed record SpaceRebuild(
    string Survivor, long Revision, DateTimeOffset LastWrite, IReadOnlyList<string> LostNodes, IReadOnlyList<string> Warnings);
