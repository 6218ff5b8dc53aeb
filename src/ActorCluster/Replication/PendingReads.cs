using ActorCluster.Core.Raft;
using ActorCluster.Replication;

namespace ActorCluster.Replication;

/// <summary>
/// Reads that wait for the index from which on they may be answered. All that wait ask together; what comes while they ask is the next
/// group, because an index that was confirmed before a read began proves nothing for it.
/// </summary>
/// <param name="ids">Names for questions.</param>
/// <param name="mayUseLease">The leader's lease is enough for all of them.</param>
internal sealed class PendingReads(RequestIds ids, bool mayUseLease)
{
    private List<ReadRequest> _waiting = [];
    private List<ReadRequest>? _asking;
    private long _askingId;

    /// <summary>Whether reads are waiting and the leader is not being asked already.</summary>
    public bool MayAsk => _asking is null && _waiting.Count > 0;

    public void Wait(ReadRequest read)
    {
        // Without a leader nothing is asked, and reads that have timed out would pile up.
        if (_waiting.Count == _waiting.Capacity && _waiting.RemoveAll(static each => each.IsCompleted) < _waiting.Count)
        {
            _waiting.EnsureCapacity(2 * _waiting.Count);
        }

        _waiting.Add(read);
    }

    /// <summary>What to ask the rules; null where there is nothing to ask now.</summary>
    public Input.ReadRequested? Ask()
    {
        if (!MayAsk)
        {
            return null;
        }

        _askingId = ids.Take(1);
        (_asking, _waiting) = (_waiting, []);
        return new Input.ReadRequested(_askingId, mayUseLease);
    }

    /// <summary>The role that was asked is no more: the reads wait again.</summary>
    public void Undecided() => Decided(new ReadDecision(_askingId, null));

    /// <summary>The rules have decided.</summary>
    /// <returns>The reads that may be answered; none where they wait again, or where the question was another one's.</returns>
    public IReadOnlyList<ReadRequest> Decided(ReadDecision decision)
    {
        if (_asking is not { } asked || decision.ReadId != _askingId)
        {
            return [];
        }

        _asking = null;
        if (decision.Index is not null)
        {
            return asked;
        }

        asked.RemoveAll(read => read.IsCompleted);
        _waiting.InsertRange(0, asked);
        return [];
    }
}
