using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Requests;

/// <summary>
/// Reads that wait for their read index. All waiting reads share one request. Reads that arrive during that request form the next group,
/// because an index confirmed before a read began proves nothing for that read.
/// </summary>
/// <param name="ids">IDs for the read index requests.</param>
/// <param name="mayUseLease">Whether the leader's lease is enough for these reads.</param>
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

    /// <summary>The next read index request for the rules; null if none can be made now.</summary>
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

    /// <summary>The role that was asked has ended, so the reads wait again.</summary>
    public void Undecided() => Decided(new ReadDecision(_askingId, null));

    /// <summary>Handles the rules' decision on a read index request.</summary>
    /// <returns>The reads that may be answered; empty if they wait again, or if the decision is for another request.</returns>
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
