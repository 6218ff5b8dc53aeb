using ActorCluster.Core.StateMachine.Restoring;

namespace ActorCluster.Backups;

/// <summary>Turns a backup from any source into the one with which a restored cluster is founded.</summary>
internal static class RestoredCluster
{
    /// <summary>A named space becomes a <see cref="RestoredState"/> later, when a node extracts it.</summary>
    /// <param name="blocks">The default space's state, and then the side records.</param>
    /// <param name="isPaused">If false, the cluster keeps the pause that it was saved with.</param>
    public static IEnumerable<ReadOnlyMemory<byte>> Of(IEnumerable<ReadOnlyMemory<byte>> blocks, bool isPaused)
    {
        var hasSpaces = false;
        foreach (var block in RestoredState.Of(blocks, isPaused))
        {
            hasSpaces |= block.Span is [(byte)SideKind.Space, ..];
            yield return block;
        }

        if (hasSpaces)
        {
            yield return new SideRecord(SideKind.SpaceBump, "", RestoredState.ProvisionalRaise, default).Encode();
        }
    }
}
