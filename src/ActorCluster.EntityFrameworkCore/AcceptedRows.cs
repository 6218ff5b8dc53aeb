namespace ActorCluster.EntityFrameworkCore;

/// <summary>The rows that may be wrong or missing when a wait of <see cref="DbProjections{TContext}"/> returns.</summary>
[Flags]
public enum AcceptedRows
{
    /// <summary>Every row must be right.</summary>
    None = 0,

    /// <summary>The rows of streams that cannot be loaded or stored. Otherwise such a stream makes the wait throw.</summary>
    Parked = 1,

    /// <summary>The rows that the check after a deployment, restore or rebuild has not reached. Otherwise the wait includes it.</summary>
    Outdated = 2,

    /// <summary>Both kinds. A list that must stay available takes this.</summary>
    ParkedAndOutdated = Parked | Outdated,
}
