using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Keys;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;
using static ActorCluster.Operations.OperationCost;
using WireOperation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Operations;

/// <summary>The clocks of the log and of the leases. Each operation is a list of varints.</summary>
internal sealed class TimeKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new HandCodedKind<AdvanceLeaseClock>(LogKind.AdvanceLeaseClock, DecodeAdvance, _ => StoresNothing),
        new HandCodedKind<ResetTime>(LogKind.ResetTime, DecodeReset, _ => StoresNothing),
    ];

    public AuditedChange? Describe(Core.Operation operation) => null;

    public static WireOperation ToWire(AdvanceLeaseClock advance) => OperationOf(
        LogKind.AdvanceLeaseClock,
        [advance.FromMs, advance.ElapsedMs, .. advance.Leases.SelectMany(rest => (long[])[rest.Id, rest.Stamp, rest.LeftMs])]);

    public static WireOperation ToWire(ResetTime reset) => OperationOf(LogKind.ResetTime, [reset.ToUnixMs]);

    private static WireOperation OperationOf(int kind, long[] numbers)
    {
        var content = new RecordWriter();
        Array.ForEach(numbers, content.Number);
        return WireOperations.Of(kind, content.Written.Span);
    }

    private static AdvanceLeaseClock DecodeAdvance(ReadOnlyMemory<byte> content)
    {
        var reader = new CompactReader(content);
        var (fromMs, elapsedMs, leases) = (Milliseconds(ref reader), Milliseconds(ref reader), new List<LeaseRest>());
        while (!reader.IsAtEnd)
        {
            leases.Add(new(reader.Number(), reader.Number(), Milliseconds(ref reader)));
        }

        return new(fromMs, elapsedMs, leases);
    }

    private static ResetTime DecodeReset(ReadOnlyMemory<byte> content)
    {
        var reader = new CompactReader(content);
        var reset = new ResetTime(Milliseconds(ref reader));
        return reader.IsAtEnd ? reset : throw new FormatException("a reset of the time has an unknown part");
    }

    private static long Milliseconds(ref CompactReader reader) =>
        reader.Number() is >= 0 and var ms && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? ms
            : throw new FormatException("a time is out of range");
}
