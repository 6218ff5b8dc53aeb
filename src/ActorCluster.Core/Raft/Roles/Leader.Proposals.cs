namespace ActorCluster.Core.Raft;

/// <content>
/// Accepts client commands, up to a limit. A leader keeps appending while its followers are slow, or are down and it has not noticed yet.
/// To bound its memory, it refuses commands that would exceed the limit on uncommitted bytes.
/// </content>
internal sealed partial class Leader
{
    private long _uncommittedBytes;

    /// <summary>
    /// Whether a command fits under the limit on uncommitted bytes, after the commands that are already waiting. A command of any size fits
    /// if nothing else is uncommitted or waiting. For example, with a limit of 100 bytes, 60 uncommitted and 30 waiting, a command of 10
    /// bytes fits and one of 11 does not.
    /// </summary>
    /// <param name="waiting">The total size of the waiting commands, in bytes.</param>
    /// <param name="command">The size of the command, in bytes.</param>
    public bool HasRoomFor(long waiting, int command)
    {
        var before = _uncommittedBytes + waiting;
        return before == 0 || before + command <= Member.Options.MaxUncommittedBytes;
    }

    private protected override Role Propose(Input.Proposed proposed)
    {
        // The successor needs the whole log to take over, so the leader appends no commands during a leadership transfer.
        if (_successor is not null)
        {
            return this;
        }

        var (taken, bytes) = (0, 0L);
        while (taken < proposed.Commands.Count && HasRoomFor(bytes, proposed.Commands[taken].Length))
        {
            bytes += proposed.Commands[taken++].Length;
        }

        if (taken == 0)
        {
            return this;
        }

        var batch = new Entry[taken];
        var last = Log.Last.Index;
        for (var i = 0; i < taken; i++)
        {
            batch[i] = new Entry(new EntryId(Term, last + i + 1), EntryKind.Command, proposed.Commands[i]);
        }

        Append(batch);
        Outputs.Take(taken);
        return this;
    }

    /// <summary>
    /// Subtracts newly committed entries from the uncommitted bytes. Entries of earlier terms were never counted, because this leader could
    /// not refuse them.
    /// </summary>
    private void ReleaseCommitted(LogIndex committed)
    {
        for (var index = Member.Commit < _termStart ? _termStart : Member.Commit.Next; index <= committed; index = index.Next)
        {
            var entry = Log[index];
            _uncommittedBytes -= entry.Payload.Length;
            _pace.Committed(entry);
        }
    }
}
