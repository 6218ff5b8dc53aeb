using ActorCluster.Journal.Segments;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Journal.Marked;

/// <summary>Takes the place of an event with a wrong checksum. An exception would end the replay before the later events.</summary>
internal sealed record DamagedEvent(string Problem);

/// <summary>The events of one persistence ID in an SQL journal, and the highest sequence number that it knows.</summary>
internal sealed record TableContent(IReadOnlyList<IPersistentRepresentation> Events, long Highest) : INoSerializationVerificationNeeded
{
    /// <summary>Finds damaged events, gaps and a lost end. The mark does not say where the events begin.</summary>
    /// <returns>Null if no event is lost.</returns>
    public JournalDamage? DamageBy(JournalMark mark, string place)
    {
        var live = Events.Where(each => each.SequenceNr > mark.Deleted).ToList();
        var intact = live.TakeWhile((each, i) => each.Payload is not DamagedEvent && each.SequenceNr == live[0].SequenceNr + i).Count();
        var firstLost = (live is [var first, ..] ? first.SequenceNr : mark.Deleted + 1) + intact;
        if (firstLost > Math.Max(Highest, mark.Flushed) || (live.Count == 0 && mark.Flushed == 0))
        {
            return null;
        }

        var problem = live.ElementAtOrDefault(intact) switch
        {
            { Payload: DamagedEvent damaged } row => $"{place}, sequence number {row.SequenceNr}: {damaged.Problem}",
            { } next => $"{place} lacks events {firstLost} to {next.SequenceNr - 1}",
            null when Highest == 0 => $"{place} is empty: its log is lost. If actorcluster.journal was changed, change it back",
            null => $"{place} has lost its end, from event {firstLost} on",
        };

        // A crash leaves the mark behind the table. The later events can bring its summary up to date only if all are intact.
        var later = live.Count(each => each.SequenceNr > mark.Flushed && each.Payload is not DamagedEvent);
        var hasSummary = mark.Summary.Promises.Length > 0 && later >= Highest - mark.Flushed;
        return new(problem, firstLost, hasSummary ? mark.Summary : null, mark.Flushed) { EndsEarly = intact > 0 && intact == live.Count };
    }
}
