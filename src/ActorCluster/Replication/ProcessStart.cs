using static ActorCluster.Core.Raft.JournalEvent;

namespace ActorCluster.Replication;

/// <summary>Identifies this start of the process. It is written to the journal before anything else, as <see cref="Started"/>.</summary>
/// <param name="DataId">The ID of the data, if the journal is empty.</param>
/// <param name="Nonce">Distinguishes this start from every other.</param>
internal sealed record ProcessStart(Guid DataId, ulong Nonce)
{
    /// <summary>The last event whose write the journal has confirmed to this process.</summary>
    public long ConfirmedSequenceNr { get; set; }

    public static ProcessStart Draw(Random random)
    {
        var bytes = new byte[16];
        random.NextBytes(bytes);
        return new ProcessStart(new Guid(bytes), (ulong)random.NextInt64(1, long.MaxValue));
    }
}
