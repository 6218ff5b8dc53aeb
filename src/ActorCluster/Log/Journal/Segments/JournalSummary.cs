using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Journal.Segments;

/// <summary>What a persistent actor must still know if some of its events are damaged. The journal stores it apart from them.</summary>
/// <param name="Promises">Changes rarely, because each change costs a second flush. An unchanged value must be the same array.</param>
/// <param name="End">May change with each write, at no cost. A Raft log has its last entry's ID here.</param>
internal readonly record struct JournalSummary(byte[] Promises, UInt128 End)
{
    public static JournalSummary None { get; } = new([], 0);
}

/// <summary>Wraps the last event of a write, as Akka.Persistence's <c>Tagged</c> does. The summary includes that write.</summary>
internal sealed record Summarized(object Event, JournalSummary Summary) : INoSerializationVerificationNeeded;

/// <summary>
/// Flushed events are damaged or missing. If the summary is known, this record is replayed before the intact events, and otherwise the
/// replay fails. The actor then writes a replacement, and deletes all events from before the replay. Only that deletion makes the
/// replacement durable, so a failed attempt leaves nothing behind.
/// </summary>
/// <param name="Problem">Names the first lost events.</param>
/// <param name="FirstLost">The sequence number of the first one.</param>
/// <param name="Summary">The last stored one; null if it is lost too.</param>
/// <param name="SummarizedThrough">The last event that the summary includes. All later ones are intact.</param>
internal sealed record JournalDamage(string Problem, long FirstLost, JournalSummary? Summary, long SummarizedThrough)
{
    /// <summary>The journal has only lost its last events, as does a copy that is made while a node runs.</summary>
    public bool EndsEarly { get; init; }

    /// <summary>The disk has reported an error, so a later read may succeed.</summary>
    public bool IsUnreadable { get; init; }

    /// <summary>Begins a replay with this record.</summary>
    /// <exception cref="SerializationException">The actor cannot repair the damage.</exception>
    public void Report(ReplayMessages replay)
    {
        if (Summary is null)
        {
            throw new SerializationException(Problem);
        }

        replay.PersistentActor.Tell(new ReplayedMessage(new Persistent(this, 0, replay.PersistenceId)), ActorRefs.NoSender);
    }
}
