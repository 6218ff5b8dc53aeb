using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Replication.Membership;

/// <summary>Identifies this start of the process. It is written to the journal before anything else, as <see cref="Started"/>.</summary>
/// <param name="DataId">The ID of the data, if the journal is empty.</param>
/// <param name="Nonce">Distinguishes this start from every other.</param>
internal sealed record ProcessStart(Guid DataId, ulong Nonce)
{
    /// <summary>
    /// The last row that the database has confirmed to this process. It outlives a failed journal actor, whose successor stops the node if
    /// the database has lost that row. No message waits for it.
    /// </summary>
    public long ConfirmedSequenceNr { get; set; }

    public static ProcessStart Draw(Random random)
    {
        var bytes = new byte[16];
        random.NextBytes(bytes);
        return new ProcessStart(new Guid(bytes), (ulong)random.NextInt64(1, long.MaxValue));
    }
}
