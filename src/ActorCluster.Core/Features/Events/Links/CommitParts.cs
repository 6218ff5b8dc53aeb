namespace ActorCluster.Core.Events.Links;

/// <summary>The cause of a commit, or one of its effects.</summary>
internal abstract record CommitPart
{
    public virtual bool IsCause => false;
}

/// <summary>The commit has acknowledged this event.</summary>
internal sealed record HandledPart(string Topic, long Offset, string Group) : CommitPart
{
    public override bool IsCause => true;
}

internal sealed record SchedulePart(string Name) : CommitPart
{
    public override bool IsCause => true;
}

internal sealed record EntityPart(string Id) : CommitPart
{
    public override bool IsCause => true;
}

/// <summary>A workflow instance or a saga. The ID is empty once the instance is purged.</summary>
internal sealed record InstancePart(InstanceRole Role, string Id, string SignalName = "") : CommitPart
{
    public override bool IsCause => Role is InstanceRole.Published or InstanceRole.WroteKeys;

    public bool IsPurged => Id.Length == 0;

    public bool KeepsCommit => !IsPurged && Role is InstanceRole.Started or InstanceRole.WroteKeys;
}

internal sealed record EventsPart(string Topic, long First, long Last) : CommitPart;

/// <summary>Delayed events, by their numbers. Each joins an <see cref="EventsPart"/> when it enters its topic.</summary>
internal sealed record DelayedPart(string Topic, long DueUnixMs, long First, long Last) : CommitPart;

/// <summary>Key writes, which the history of the keys has under their revision.</summary>
/// <param name="Revision">The revision.</param>
/// <param name="Hashes">The commits of workflows can share a revision, so they pick their keys from it. Empty for all its keys.</param>
internal sealed record KeysPart(long Revision, long[] Hashes) : CommitPart
{
    public static long HashOf(ReadOnlyMemory<byte> key) => (uint)StableId.Of(key.Span);
}
