namespace ActorCluster.Core.Raft;

/// <summary>
/// The only record of which journal writes are on a member's disk. Writes are numbered from 1 and reach the disk in order. Only the rules
/// change it: a step with <see cref="Output.Persist"/> issues a write, and <see cref="Input.Persisted"/> confirms one.
/// </summary>
/// <param name="recovered">The last entry of the log that was read from the disk.</param>
internal sealed class DiskProgress(EntryId recovered)
{
    private readonly Queue<EntryId> _pending = [];

    /// <summary>The number of the last write that is on disk.</summary>
    public long ConfirmedWrites { get; private set; }

    /// <summary>The number of the last write that was issued.</summary>
    public long IssuedWrites => ConfirmedWrites + _pending.Count;

    /// <summary>Whether every write is known to be on disk.</summary>
    public bool IsFlushed => _pending.Count == 0;

    /// <summary>The last entry of the log on disk.</summary>
    public EntryId Last { get; private set; } = recovered;

    /// <summary>The log's last entry after each pending write, up to and including the write with this number.</summary>
    public IEnumerable<EntryId> PendingThrough(long write) => _pending.Take((int)Math.Clamp(write - ConfirmedWrites, 0, _pending.Count));

    internal void Issue(EntryId last) => _pending.Enqueue(last);

    /// <summary>
    /// Confirms all writes through the one that ends with an entry. Several writes may end with the same entry, because a vote adds no
    /// entry and an overwritten entry may be appended again. In that case only the first of those writes is known to be on disk.
    /// </summary>
    internal void Confirm(EntryId last)
    {
        if (!_pending.Contains(last))
        {
            return;
        }

        do
        {
            Last = _pending.Dequeue();
            ConfirmedWrites++;
        }
        while (Last != last);
    }
}
