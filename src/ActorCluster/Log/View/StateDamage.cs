namespace ActorCluster.View;

/// <summary>What is known of damage to the files of this node's state. Any thread may use it.</summary>
internal sealed class StateDamage
{
    /// <summary>Whether the node can refetch a lost state, and so need not stop.</summary>
    public bool IsRepairable { get; init; }

    /// <summary>A reader has met damage, so the scrub should look now.</summary>
    public bool IsSuspected { get; set; }

    /// <summary>The damage that the last scrub found. The state still works.</summary>
    public string? Found { get; set; }

    /// <summary>The damage that keeps the node from applying the log until its state is replaced.</summary>
    public string? Fatal { get; set; }

    /// <summary>The damage that a read has met in the running store. The scrub sees only the files of the last checkpoint.</summary>
    public string? OfStore { get; set; }

    public string? Problem => Fatal ?? Found ?? OfStore;
}
