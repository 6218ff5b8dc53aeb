using ActorCluster.Core.Raft.Log;

namespace ActorCluster.Core.Raft;

/// <content>
/// Serves a peer whose next entry is compacted. The journal may still hold that entry, so the leader asks for one page at a time, and
/// probes and replicates from it as from its log. It sends a snapshot only if the journal cannot help (§7).
/// </content>
internal sealed partial class Leader
{
    /// <summary>Entries up to this weight are replayed in seconds, so they are sent even if the snapshot is smaller.</summary>
    private const long AlwaysReplayedBytes = 256 << 20;

    private protected override Role PageRead(Input.PageRead read)
    {
        // Ignored: the response is for an earlier term, or an earlier member with this name.
        if (Find(read.Request.Peer) is not { } peer || peer.AwaitedPage != read.Request)
        {
            return this;
        }

        peer.AwaitedPage = null;
        var isStillWanted = IsBehindLog(peer) && peer.Next.Previous == read.Request.After;
        if (isStillWanted && !peer.TryContinueFrom(read.Page ?? new(Log.Base, [])))
        {
            peer.Begin(NewestSnapshot());
        }

        if (!peer.IsReplicating)
        {
            SendEmpty(peer);
        }

        Replicate(peer);
        SendChunk(peer);
        return this;
    }

    private bool IsBehindLog(Progress peer) => peer.Transfer is null && peer.Next <= Log.Base.Index;

    /// <summary>If the peer's next entry is compacted, asks the journal for it or begins a snapshot. A silent peer costs no read.</summary>
    private void PrepareCatchUp(Progress peer)
    {
        if (!IsBehindLog(peer))
        {
            peer.Page = null;
        }
        else if (!Member.Options.ReadsJournal)
        {
            peer.Begin(NewestSnapshot());
        }
        else if (!peer.IsNextInPage && peer.AwaitedPage is null && !peer.IsSilent)
        {
            peer.AwaitedPage = new(peer.Peer, peer.Next.Previous, Math.Max(AlwaysReplayedBytes, NewestSnapshot().Size));
            Outputs.Request(peer.AwaitedPage);
        }
    }

    private void ReplicateFromPage(Progress peer)
    {
        while (peer.MaySendEntries && peer.IsNextInPage && peer.BytesAllowed(Member.Options.MaxAppendBytes) is > 0 and var bytes)
        {
            var (previous, entries) = peer.Page!.Slice(peer.Next.Previous, Member.Commit, bytes);
            SendTo(peer, new AppendRequest(Term, previous, entries, Member.Commit, _reads.Round));
        }
    }

    /// <summary>
    /// The entry that an empty request asks for. During a snapshot transfer that is the log's base. While the term before the peer's next
    /// entry is unknown, it is <see cref="EntryId.Zero"/>, which every log matches.
    /// </summary>
    private EntryId ProbedEntry(Progress peer)
    {
        if (IsBehindLog(peer))
        {
            return peer.Page?.IdAt(peer.Next.Previous) ?? EntryId.Zero;
        }

        return peer.Transfer is null ? Log.IdAt(peer.Next.Previous) : Log.Base;
    }
}
