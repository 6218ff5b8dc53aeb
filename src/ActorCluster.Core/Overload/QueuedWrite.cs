namespace ActorCluster.Core.Overload;

/// <summary>A write as a <see cref="WriteQueue"/> sees it. Only the queue sets its properties.</summary>
internal abstract class QueuedWrite
{
    public abstract int EntryBytes { get; }

    public abstract bool IsBulk { get; }

    /// <summary>Null unless it waits in the queue.</summary>
    public LinkedListNode<QueuedWrite>? Place { get; set; }

    /// <summary>Whether it takes room in a window.</summary>
    public bool IsAdmitted { get; set; }

    /// <summary>When it began to wait; after its admission, the time of that.</summary>
    public TimeSpan Since { get; set; }
}
