namespace ActorCluster.Core.Events.Groups;

/// <summary>An event that a group has looked at and not done. It is free, held by a member, backing off, or blocking its key.</summary>
internal sealed class OpenEvent(long offset, ulong key)
{
    public long Offset => offset;

    public ulong Key => key;

    /// <summary>The open event of the same key that comes before it.</summary>
    public OpenEvent? Previous { get; set; }

    public OpenEvent? Next { get; set; }

    public GroupMember? Holder { get; set; }

    /// <summary>When the holder's time or the back-off ends; 0 if there is neither.</summary>
    public long DueUnixMs { get; set; }

    /// <summary>It is a dead letter for which its key waits.</summary>
    public bool IsBlocking { get; set; }

    /// <summary>It is such a dead letter, or comes after one in its chain.</summary>
    public bool IsStopped { get; set; }

    public int Deliveries { get; set; }

    /// <summary>Of the <see cref="ReceiveNext"/> that has made its last delivery; otherwise 0.</summary>
    public long Ticket { get; set; }

    public int Failures { get; set; }

    /// <summary>Its last failures, oldest first.</summary>
    public IReadOnlyList<FailedAttempt> History { get; set; } = [];

    /// <summary>Its copy in a dead-letter topic, which stands in for it once retention has removed it.</summary>
    public DeadLetter? Copy { get; set; }

    /// <summary>The set of ready offsets that lists it.</summary>
    public SortedSet<long>? ReadyIn { get; set; }

    /// <summary>Its part of <see cref="GroupBacklog.HeapBytes"/>.</summary>
    public int HeapBytes { get; set; }

    public bool IsFree => Holder is null && DueUnixMs == 0 && !IsBlocking;

    private DateTimeOffset? RetryAt => Holder is null && DueUnixMs > 0
        ? DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(DueUnixMs, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
        : null;

    /// <summary>Null if no attempt has failed.</summary>
    public FailingEvent? AsFailing() => History is [.., var last] ? new(offset, Failures, last.Reason, RetryAt) : null;
}

/// <summary>An attempt that was refused, or of which the member said nothing (<paramref name="IsSilent"/>).</summary>
internal sealed record FailedAttempt(long AtUnixMs, string Member, string Reason, bool IsSilent);

/// <summary>Where the copy of a dead letter is, and the hash of its key.</summary>
internal sealed record DeadLetter(string Topic, long Offset, ulong Key);
