using ActorCluster.Core.Raft.Log;

namespace ActorCluster.Core.Raft;

/// <content>Sends entries, heartbeats and snapshots to the peers (§5.3, §7).</content>
internal sealed partial class Leader
{
    private void HandleReply(NodeId from, SnapshotReply reply)
    {
        if (Find(from) is not { } peer)
        {
            return;
        }

        peer.Heard();
        if (reply.IsComplete && peer.SinceRound > 0)
        {
            // A snapshot reply carries no round, so it may come from an earlier member with the same name. The leader therefore sends an
            // empty append request and takes the match index from the reply to that.
            if (peer.TryFinishSnapshot(reply.Snapshot))
            {
                SendEmpty(peer);
            }
        }
        else if (reply.IsComplete)
        {
            // The snapshot may come from an earlier leader and reach beyond this leader's commit index. In that case this leader's log must
            // contain the snapshot's last entry (§5.4.3).
            var last = reply.Snapshot.Last;
            if (last.Index > Member.Commit && !Log.Holds(last))
            {
                throw Member.Violation(7, $"{from} speaks of a {reply.Snapshot}");
            }

            peer.Accepted(reply.Snapshot.Last.Index, Log.Base.Index, Member.Commit);
            AdvanceCommit();
            Replicate(peer);
        }
        else
        {
            peer.Transfer?.Answered(reply, Member.Options);
        }

        SendChunk(peer);
    }

    private void Replicate(Progress peer)
    {
        ReplicateFromPage(peer);
        PrepareCatchUp(peer);
        while (peer.MaySendEntries && !IsBehindLog(peer) && peer.Next <= Log.Last.Index)
        {
            if (peer.Next > Member.Commit)
            {
                SendTo(peer, RequestAfter(peer.Next.Previous));
                continue;
            }

            var bytes = peer.BytesAllowed(Member.Options.MaxAppendBytes);
            if (bytes == 0)
            {
                return;
            }

            SendTo(peer, bytes < Member.Options.MaxAppendBytes
                ? RequestAfter(peer.Next.Previous, bytes, Entry.Overhead)
                : RequestAfter(peer.Next.Previous));
        }
    }

    /// <summary>Reuses one request object for all peers at the same log position, which is the usual case.</summary>
    private AppendRequest RequestAfter(LogIndex previous)
    {
        if (_lastRequest is not { } cached || cached.Previous.Index != previous || cached.Entries[^1].Index != Log.Last.Index
            || cached.Commit != Member.Commit || cached.Round != _reads.Round)
        {
            _lastRequest = RequestAfter(previous, Member.Options.MaxAppendBytes, bytesOfEntry: 0);
        }

        return _lastRequest;
    }

    private AppendRequest RequestAfter(LogIndex previous, int maxBytes, int bytesOfEntry) =>
        new(Term, Log.IdAt(previous), Log.EntriesAfter(previous, maxBytes, bytesOfEntry), Member.Commit, _reads.Round);

    /// <summary>
    /// Sends an append request without entries. This one message serves as a heartbeat, a probe, a commit index update and a confirmation
    /// round for reads.
    /// </summary>
    private void SendEmpty(Progress peer)
    {
        PrepareCatchUp(peer);
        SendTo(peer, new AppendRequest(Term, ProbedEntry(peer), [], Member.Commit, _reads.Round));
    }

    /// <summary>
    /// Sends an empty request to every peer that has replied recently. The other peers get the same information with their next heartbeat.
    /// </summary>
    private void SendEmptyToAll()
    {
        foreach (var peer in _peers)
        {
            if (!peer.IsSilent)
            {
                SendEmpty(peer);
            }
        }
    }

    /// <summary>
    /// Sends the next snapshot chunk if one is due and the peer has replied recently. If several chunks in a row got no reply, the transfer
    /// switches to a newer snapshot, because the file of the old one may have been deleted.
    /// </summary>
    private void SendChunk(Progress peer)
    {
        if (peer.Transfer is not { } transfer || !peer.IsChunkDue)
        {
            return;
        }

        if (transfer.MayBeReplaced && NewestSnapshot() is { } newest && newest != transfer.Snapshot)
        {
            transfer = peer.Begin(newest);
        }

        var bytes = peer.BytesAllowed(Member.Options.Compaction.MaxChunkBytes);
        if (bytes == 0)
        {
            return;
        }

        var chunk = transfer.NextChunk(Term, bytes, Member.Options);
        Outputs.Send(peer.Peer, chunk);
        peer.Sent(chunk);
    }

    private SnapshotInfo NewestSnapshot() => Member.Newest ?? throw Member.Violation(12, "a log that was compacted has no snapshot");

    private void SendTo(Progress peer, AppendRequest request)
    {
        var stamps = _lease.Stamps(peer.Stamps, _successor is not null, HasCommittedInTerm);
        Outputs.Send(peer.Peer, request.Stamps == stamps ? request : request with { Stamps = stamps });
        peer.Sent(request);
    }
}
