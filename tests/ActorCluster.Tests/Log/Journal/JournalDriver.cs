using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;
using Akka.TestKit;
using Xunit;

namespace ActorCluster.Tests.Journal;

/// <summary>Speaks with a journal as persistent actors do.</summary>
internal sealed class JournalDriver(IActorRef journal, TestProbe probe)
{
    public const string Id = "a";
    public const string Writer = "writer-1";

    public static AtomicWrite Together(string id, long first, params object[] events) =>
        new(ImmutableList.CreateRange<IPersistentRepresentation>(
            events.Select((payload, i) => new Persistent(payload, first + i, id, writerGuid: Writer))));

    /// <summary>One write for each event.</summary>
    public static AtomicWrite[] Apart(string id, long first, params object[] events) =>
        [.. events.Select((payload, i) => Together(id, first + i, payload))];

    /// <summary>Writes, and answers with what became of each event, by its sequence number: stored, rejected or failed.</summary>
    public IReadOnlyList<string> Write(params AtomicWrite[] writes)
    {
        Send(writes);
        return Outcome(writes);
    }

    public void Send(params AtomicWrite[] writes) => journal.Tell(new WriteMessages(writes, probe.Ref, 1), probe.Ref);

    public IReadOnlyList<string> Outcome(params AtomicWrite[] writes)
    {
        var whole = probe.ExpectMsg<object>(TimeSpan.FromSeconds(20));
        Assert.True(whole is WriteMessagesSuccessful or WriteMessagesFailed, whole.ToString());
        return [.. Enumerable.Range(0, writes.Sum(write => write.Size)).Select(_ => probe.ExpectMsg<object>() switch
        {
            WriteMessageSuccess success => $"{success.Persistent.SequenceNr} stored",
            WriteMessageRejected rejected => $"{rejected.Persistent.SequenceNr} rejected",
            WriteMessageFailure failure => $"{failure.Persistent.SequenceNr} failed",
            var other => $"{other}",
        })];
    }

    public (IReadOnlyList<IPersistentRepresentation> Events, long Highest) Replay(
        string id = Id, long from = 0, long to = long.MaxValue, long max = long.MaxValue)
    {
        journal.Tell(new ReplayMessages(from, to, max, id, probe.Ref), probe.Ref);
        var events = new List<IPersistentRepresentation>();
        while (true)
        {
            switch (probe.ExpectMsg<object>(TimeSpan.FromSeconds(20)))
            {
                case ReplayedMessage replayed:
                    events.Add(replayed.Persistent);
                    break;
                case RecoverySuccess success:
                    return (events, success.HighestSequenceNr);
                case ReplayMessagesFailure failure:
                    throw new InvalidOperationException("the replay failed", failure.Cause);
                case var other:
                    throw new InvalidOperationException($"{other}");
            }
        }
    }

    /// <summary>A replay in short: "1=x 2=y, highest 2".</summary>
    public string Shown(string id = Id, long from = 0, long to = long.MaxValue, long max = long.MaxValue)
    {
        var (events, highest) = Replay(id, from, to, max);
        return $"{string.Join(' ', events.Select(one => $"{one.SequenceNr}={one.Payload}"))}, highest {highest}".TrimStart(',', ' ');
    }

    public void Delete(long to, string id = Id)
    {
        journal.Tell(new DeleteMessagesTo(id, to, probe.Ref), probe.Ref);
        Assert.Equal(to, probe.ExpectMsg<DeleteMessagesSuccess>(TimeSpan.FromSeconds(20)).ToSequenceNr);
    }
}
