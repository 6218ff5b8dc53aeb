namespace ActorCluster.Client.Messages;

/// <param name="LastErasure">Changes with each erasure in the topic.</param>
/// <param name="Streams">A page of the erased streams.</param>
/// <param name="Next">The <c>from</c> or <c>after</c> of the next page; null if this is the last.</param>
internal sealed record ErasuresReply(long LastErasure, IReadOnlyList<ErasedStream> Streams, string? Next = null)
{
    /// <summary>The topic's last offset at the same moment. A page of the feed has none.</summary>
    public long? LastOffset { get; init; }

    /// <summary>The publish time of that event; null if it is gone. A restored cluster has another time at the same offset.</summary>
    public long? LastAtUnixMs { get; init; }

    /// <summary>Whether the nodes take the parameter <c>after</c>, and list new erasures in their order.</summary>
    public bool HasFeed { get; init; }

    /// <summary>Whether the space is paused. A page of the feed does not say.</summary>
    public bool IsPaused { get; init; }

    /// <summary>With <c>after</c>: whether that was an erasure in the feed, so that no later one can be missing.</summary>
    public bool IsContinuation { get; init; }
}

/// <param name="KeyHash">The 64-bit FNV-1a hash of the key's UTF-8 and the byte 0xff, as 16 hexadecimal digits.</param>
/// <param name="Version">The version of the key's last erasure.</param>
internal sealed record ErasedStream(string KeyHash, long Version)
{
    /// <summary>With <c>after</c>: the <see cref="ErasuresReply.LastErasure"/> that this erasure has made.</summary>
    public long? Erasure { get; init; }

    /// <summary>With <c>after</c>: the topic's last offset at the erasure.</summary>
    public long? LastOffset { get; init; }
}
