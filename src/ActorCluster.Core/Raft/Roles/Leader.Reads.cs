namespace ActorCluster.Core.Raft;

/// <content>Answers linearizable reads, under the lease or after a majority has confirmed the leadership (thesis §6.4).</content>
internal sealed partial class Leader
{
    private protected override Role Read(Input.ReadRequested read)
    {
        Read(new ReadIndexQueue.PendingRead(Self, read.ReadId), read.MayUseLease);
        return this;
    }

    /// <summary>
    /// Answers a read from the lease if the read allows that and the lease is valid. Otherwise a quorum must confirm the read, normally in
    /// a round of heartbeats. If the read allows the lease, those heartbeats also request the lease.
    /// </summary>
    private void Read(ReadIndexQueue.PendingRead read, bool mayUseLease)
    {
        if (mayUseLease)
        {
            _lease.Want();
        }

        if (mayUseLease && HasCommittedInTerm && _successor is null && _lease.Holds())
        {
            Answer(read, Member.Commit, fromLease: true);
            if (_lease.IsToBeRenewed())
            {
                SendEmptyToAll();
            }

            return;
        }

        // The follower knew of no later term after its read began, and this member knows of none now. If the two form a quorum, as they do
        // among three voters, no later leader was elected before the read began. A round of heartbeats would prove nothing more.
        if (read.From != Self && !mayUseLease && HasCommittedInTerm && SenderCounts(read.From)
            && Find(read.From) is { HasLostEntries: false, IsReplicating: true }
            && Member.Configuration.IsQuorum(node => node == Self || node == read.From))
        {
            Answer(read, Member.Commit);
            return;
        }

        _reads.Queue(read.From, read.ReadId);
        AdvanceReads();
    }

    /// <summary>
    /// Answers the reads whose round is confirmed. Starts the next round if reads are waiting and an entry of this term is committed
    /// (thesis §6.4).
    /// </summary>
    private void AdvanceReads()
    {
        while (true)
        {
            if (_reads.IsConfirmed(Member.Configuration))
            {
                var index = _reads.Index;
                foreach (var read in _reads.TakeConfirmed())
                {
                    Answer(read, index);
                }
            }

            if (_reads.IsUnderWay || !_reads.HasQueued || !HasCommittedInTerm)
            {
                return;
            }

            _reads.Begin(Member.Commit);
            SendEmptyToAll();
        }
    }

    private void Answer(ReadIndexQueue.PendingRead read, LogIndex? index, bool fromLease = false)
    {
        if (read.From == Self)
        {
            Outputs.Decide(read.ReadId, index, index is null ? null : new ReadProof(Self, Term, fromLease));
        }
        else
        {
            Outputs.Send(read.From, new ReadIndexReply(Term, read.ReadId, index, fromLease));
        }
    }
}
