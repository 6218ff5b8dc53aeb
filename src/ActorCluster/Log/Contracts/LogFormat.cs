using ActorCluster.Core;
using Google.Protobuf;

namespace ActorCluster.Machine;

/// <summary>
/// Numbers the log's formats, and the kinds of operation that only nodes write. A release that adds a kind raises <see cref="Known"/>. A
/// new meaning always needs a new kind, because earlier releases skip a field that they do not know, or stop at it.
/// </summary>
internal static class LogFormat
{
    /// <summary>The operations of keys, leases, users, events and sagas.</summary>
    public const int First = 1;

    /// <summary>Adds the leases and journals of Akka.NET's actors.</summary>
    public const int Actors = 2;

    /// <summary>Adds <see cref="LongTxnKind"/>.</summary>
    public const int LongTxns = 3;

    /// <summary>Adds <see cref="ShortScanKind"/>.</summary>
    public const int ShortScans = 4;

    /// <summary>Adds <see cref="RevisedReceiveKind"/>.</summary>
    public const int RevisedReceives = 5;

    /// <summary>Adds the kinds 1510 to 1519 for events and 1520 to 1529 for sagas. See <see cref="FormatGate"/>.</summary>
    public const int CheckedOutcomes = Core.Machine.AgreeOnFormat.CheckedOutcomes;

    /// <summary>Adds the kinds from 1700 on, and changes the rules of workflows.</summary>
    public const int SafeDeployments = Core.Machine.AgreeOnFormat.SafeDeployments;

    /// <summary>The latest format that this release can apply. It is also the minor number of the version.</summary>
    public const int Known = SafeDeployments;

    /// <summary>The kind of operation of a transaction that was admitted with more than 128 operations.</summary>
    public const int LongTxnKind = 1500;

    /// <summary>The kind of operation of a receive with <see cref="Core.Events.ReceiveEvents.IsScanShort"/>. No longer written.</summary>
    public const int ShortScanKind = 1501;

    /// <summary>Like <see cref="ShortScanKind"/>, and also with <see cref="Core.Events.ReceiveEvents.StandsIn"/>.</summary>
    public const int RevisedReceiveKind = 1502;

    /// <summary>The kind of operation that records the members' agreement on <see cref="CheckedOutcomes"/>. It has no content.</summary>
    public const int AgreementKind = 1510;

    /// <summary>The kind of operation of a transaction whose comparisons are a <see cref="Core.Machine.RequireKeys"/>.</summary>
    public const int RequireKeysKind = 1511;

    /// <summary>The kind of operation of a partial update, a refusal that names its deliveries, or an ascending receive.</summary>
    public const int QualifiedChangeKind = 1512;

    /// <summary>The kind of operation of a <see cref="Core.Events.ReportProjections"/>.</summary>
    public const int ProjectionsKind = 1513;

    /// <summary>The kind of operation of a publish with expected versions, a delay, or events that are binary or expire.</summary>
    public const int ExtendedPublishKind = 1514;

    /// <summary>The kind of operation of a <see cref="Core.Events.StreamOperation"/>.</summary>
    public const int StreamKind = 1516;

    /// <summary>The kind of operation of a start with a <see cref="Core.Sagas.StartSaga.Baseline"/>.</summary>
    public const int StartWithBaselineKind = 1520;

    /// <summary>The kind of operation of a saga's transition with <see cref="Core.Sagas.StepOutcome.Overtaken"/>.</summary>
    public const int OvertakenKind = 1521;

    /// <summary>Like <see cref="AgreementKind"/>, for <see cref="SafeDeployments"/>.</summary>
    public const int SecondAgreementKind = 1700;

    /// <summary>These kinds have no name in machine.proto, so that no client can send them. The parser keeps unknown fields.</summary>
    public static Wire.Operation OperationOf(int kind, IMessage content) => OperationOf(kind, content.ToByteArray());

    /// <inheritdoc cref="OperationOf(int, IMessage)"/>
    public static Wire.Operation OperationOf(IHandCoded operation)
    {
        var writer = new RecordWriter();
        operation.Write(writer);
        return OperationOf(operation.Kind, writer.Written.Span);
    }

    /// <inheritdoc cref="OperationOf(int, IMessage)"/>
    public static Wire.Operation OperationOf(int kind, ReadOnlySpan<byte> content)
    {
        using var bytes = new MemoryStream();
        using (var writer = new CodedOutputStream(bytes, leaveOpen: true))
        {
            writer.WriteTag(kind, WireFormat.WireType.LengthDelimited);
            writer.WriteBytes(ByteString.CopyFrom(content));
        }

        return Wire.Operation.Parser.ParseFrom(bytes.ToArray());
    }
}
