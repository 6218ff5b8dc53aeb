using ActorCluster.Core.Raft;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Paxos;

/// <summary>
/// How messages and journal events of registers look in bytes: a number for the kind, then the fields in their order. What a later version
/// says more stands at the end.
/// </summary>
internal static class PaxosCoding
{
    private enum Kind : byte
    {
        Prepare = 1,
        Promise = 2,
        Accept = 3,
        Accepted = 4,
        Refused = 5,
        ReadState = 6,
        StateRead = 7,
        Forget = 8,
        Enter = 9,
        Entered = 10,
        ListKeys = 11,
        KeysListed = 12,
        Settle = 13,
        PromisedEvent = 33,
        StoredEvent = 34,
        ForgottenEvent = 35,
        StandingEvent = 36,
    }

    /// <summary>Writes messages that travel together. The floors of eras come last, where earlier releases pass over them.</summary>
    public static void WriteMessages(ref CompactWriter writer, IReadOnlyList<PaxosMessage> messages)
    {
        writer.List(messages, Write);
        for (var i = 0; i < messages.Count; i++)
        {
            if (((messages[i] as Enter)?.Floor ?? (messages[i] as Entered)?.Floor) is { } floor)
            {
                Write(ref writer, floor);
            }
        }
    }

    /// <summary>Reads what <see cref="WriteMessages"/> has written, also in a release that wrote no floors.</summary>
    /// <exception cref="FormatException">The bytes are no messages that this version knows.</exception>
    public static IReadOnlyList<PaxosMessage> ReadMessages(ref CompactReader reader)
    {
        var messages = reader.List(ReadMessage);
        for (var i = 0; i < messages.Length && !reader.IsAtEnd; i++)
        {
            messages[i] = messages[i] switch
            {
                Enter enter => enter with { Floor = ReadFloor(ref reader) },
                Entered entered => entered with { Floor = ReadFloor(ref reader) },
                var other => other,
            };
        }

        return messages;
    }

    /// <summary>Writes a message.</summary>
    public static void Write(ref CompactWriter writer, PaxosMessage message)
    {
        writer.Octet((byte)KindOf(message));
        if (message is Enter enter)
        {
            Write(ref writer, enter.Eras);
            return;
        }

        if (message is Entered entered)
        {
            Write(ref writer, entered.Eras);
            return;
        }

        writer.Number(message.Era.Value);
        switch (message)
        {
            case Prepare m:
                writer.Text(m.Key);
                Write(ref writer, m.Ballot);
                break;
            case Promise m:
                writer.Text(m.Key);
                Write(ref writer, m.Ballot);
                WriteOptional(ref writer, m.Last);
                Write(ref writer, m.Floor);
                writer.Flag(m.IsSettled);
                break;
            case Accept m:
                writer.Text(m.Key);
                Write(ref writer, m.Ballot);
                Write(ref writer, m.State);
                Write(ref writer, m.Next);
                break;
            case Accepted m:
                writer.Text(m.Key);
                Write(ref writer, m.Ballot);
                break;
            case Refused m:
                writer.Text(m.Key);
                Write(ref writer, m.Ballot);
                Write(ref writer, m.Promised);
                break;
            case ReadState m:
                writer.Text(m.Key);
                writer.Number(m.ReadId);
                break;
            case StateRead m:
                writer.Text(m.Key);
                writer.Number(m.ReadId);
                WriteOptional(ref writer, m.Last);
                break;
            case Forget m:
                writer.Text(m.Key);
                Write(ref writer, m.Ballot);
                break;
            case ListKeys m:
                writer.Text(m.After);
                break;
            case KeysListed m:
                writer.Text(m.After);
                writer.List(m.Keys, static (ref to, key) => to.Text(key));
                writer.Flag(m.IsLast);
                Write(ref writer, m.Floor);
                break;
            case Settle m:
                Write(ref writer, m.Floor);
                break;
        }
    }

    /// <summary>Reads a message; what follows it is left where it is. Data share the bytes that are read.</summary>
    /// <exception cref="FormatException">The bytes are no message that this version knows.</exception>
    public static PaxosMessage ReadMessage(ref CompactReader reader)
    {
        var kind = (Kind)reader.Octet();
        switch (kind)
        {
            case Kind.Enter:
                return new Enter(ReadEras(ref reader));
            case Kind.Entered:
                return new Entered(ReadEras(ref reader));
        }

        var era = new LogIndex(reader.Number());
        var text = kind == Kind.Settle ? "" : reader.Text();
        return kind switch
        {
            Kind.Prepare => new Prepare(era, text, ReadBallot(ref reader)),
            Kind.Promise => new Promise(era, text, ReadBallot(ref reader), ReadOptional(ref reader), ReadFloor(ref reader), reader.Flag()),
            Kind.Accept => new Accept(era, text, ReadBallot(ref reader), ReadState(ref reader), ReadBallot(ref reader)),
            Kind.Accepted => new Accepted(era, text, ReadBallot(ref reader)),
            Kind.Refused => new Refused(era, text, ReadBallot(ref reader), ReadBallot(ref reader)),
            Kind.ReadState => new ReadState(era, text, reader.Number()),
            Kind.StateRead => new StateRead(era, text, reader.Number(), ReadOptional(ref reader)),
            Kind.Forget => new Forget(era, text, ReadBallot(ref reader)),
            Kind.ListKeys => new ListKeys(era, text),
            Kind.KeysListed => new KeysListed(era, text, reader.Texts(), reader.Flag(), ReadFloor(ref reader)),
            Kind.Settle => new Settle(era, ReadFloor(ref reader)),
            _ => throw new FormatException($"registers have no message {kind}"),
        };
    }

    /// <summary>Writes an event of an acceptor's journal.</summary>
    public static void Write(ref CompactWriter writer, PaxosEvent journalEvent)
    {
        switch (journalEvent)
        {
            case PaxosEvent.Promised promised:
                writer.Octet((byte)Kind.PromisedEvent);
                writer.Text(promised.Key);
                Write(ref writer, promised.Ballot);
                break;
            case PaxosEvent.Stored stored:
                writer.Octet((byte)Kind.StoredEvent);
                writer.Text(stored.Key);
                Write(ref writer, stored.Lowest);
                Write(ref writer, stored.Last.Ballot);
                Write(ref writer, stored.Last.State);
                break;
            case PaxosEvent.Forgotten forgotten:
                writer.Octet((byte)Kind.ForgottenEvent);
                writer.Text(forgotten.Key);
                Write(ref writer, forgotten.Floor);
                break;
            case PaxosEvent.Standing standing:
                writer.Octet((byte)Kind.StandingEvent);
                Write(ref writer, standing.Eras);
                Write(ref writer, standing.Floor);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(journalEvent), journalEvent, "not an event of registers");
        }
    }

    /// <summary>Reads an event of an acceptor's journal.</summary>
    /// <exception cref="FormatException">The bytes are no event that this version knows.</exception>
    public static PaxosEvent ReadEvent(ref CompactReader reader)
    {
        var kind = (Kind)reader.Octet();
        return kind switch
        {
            Kind.PromisedEvent => new PaxosEvent.Promised(reader.Text(), ReadBallot(ref reader)),
            Kind.StoredEvent => new PaxosEvent.Stored(reader.Text(), ReadBallot(ref reader), ReadAccepted(ref reader)),
            Kind.ForgottenEvent => new PaxosEvent.Forgotten(reader.Text(), ReadFloor(ref reader)),
            Kind.StandingEvent => new PaxosEvent.Standing(ReadEras(ref reader), ReadFloor(ref reader)),
            _ => throw new FormatException($"registers have no event {kind}"),
        };
    }

    private static Kind KindOf(PaxosMessage message) => message switch
    {
        Prepare => Kind.Prepare,
        Promise => Kind.Promise,
        Accept => Kind.Accept,
        Accepted => Kind.Accepted,
        Refused => Kind.Refused,
        Paxos.ReadState => Kind.ReadState,
        StateRead => Kind.StateRead,
        Forget => Kind.Forget,
        Enter => Kind.Enter,
        Entered => Kind.Entered,
        ListKeys => Kind.ListKeys,
        KeysListed => Kind.KeysListed,
        Settle => Kind.Settle,
        _ => throw new ArgumentOutOfRangeException(nameof(message), message, "registers have no such message"),
    };

    private static void Write(ref CompactWriter writer, Ballot ballot)
    {
        writer.Number(ballot.Round);
        if (ballot.Round > 0)
        {
            writer.Text(ballot.Proposer.Name);
            MemberIdentityCoding.Write(ref writer, ballot.Start);
        }
    }

    private static Ballot ReadBallot(ref CompactReader reader) =>
        reader.Number() is > 0 and var round
            ? new Ballot(round, new NodeId(reader.Text()), MemberIdentityCoding.ReadId(ref reader))
            : Ballot.Zero;

    private static void Write(ref CompactWriter writer, RegisterState state)
    {
        writer.Number(state.Version);
        writer.Flag(state.Exists);
        if (state.Data is { } data)
        {
            writer.Bytes(data.Span);
        }

        Write(ref writer, state.Forgotten);
        writer.List(state.Writers, Write);
    }

    private static RegisterState ReadState(ref CompactReader reader)
    {
        var version = reader.Number();
        var data = reader.Flag() ? reader.Bytes() : default(ReadOnlyMemory<byte>?);
        var forgotten = ReadBallot(ref reader);
        return new RegisterState(version, data, reader.List(ReadBallot), forgotten);
    }

    private static void WriteOptional(ref CompactWriter writer, AcceptedState? accepted)
    {
        writer.Flag(accepted is not null);
        if (accepted is not null)
        {
            Write(ref writer, accepted.Ballot);
            Write(ref writer, accepted.State);
        }
    }

    private static AcceptedState? ReadOptional(ref CompactReader reader) =>
        reader.Flag() ? ReadAccepted(ref reader) : null;

    private static AcceptedState ReadAccepted(ref CompactReader reader) => new(ReadBallot(ref reader), ReadState(ref reader));

    private static void Write(ref CompactWriter writer, Floor floor)
    {
        Write(ref writer, floor.Ballot);
        writer.Number(floor.Version);
    }

    private static Floor ReadFloor(ref CompactReader reader) => new(ReadBallot(ref reader), reader.Number());

    private static void Write(ref CompactWriter writer, Eras eras)
    {
        writer.Number(eras.Settled.Value);
        writer.List(eras.All, Write);
    }

    private static Eras ReadEras(ref CompactReader reader) => new(new LogIndex(reader.Number()), reader.List(ReadEra));

    private static void Write(ref CompactWriter writer, Era era)
    {
        writer.Number(era.Index.Value);
        writer.List(era.Voters, Write);
    }

    private static Era ReadEra(ref CompactReader reader) => new(new LogIndex(reader.Number()), reader.List(ReadVoter));

    private static void Write(ref CompactWriter writer, Voter voter)
    {
        writer.Text(voter.Name.Name);
        MemberIdentityCoding.Write(ref writer, voter.Id);
    }

    private static Voter ReadVoter(ref CompactReader reader) => new(new NodeId(reader.Text()), MemberIdentityCoding.ReadId(ref reader));
}
