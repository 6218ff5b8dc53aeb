using ActorCluster.Core.Records;
using ActorCluster.Core.Workflows.Flow;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>The row of a work item. It ends after the last group of optional fields in which one is set.</summary>
internal static class WorkItemCoding
{
    public static WorkItem Decode(WorkKey key, byte[] row)
    {
        var reader = new CompactReader(row);
        var item = new WorkItem(key, (WorkKind)reader.Octet(), reader.Text(), reader.Text())
        {
            State = (WorkState)reader.Number(),
            Number = reader.Number(),
            Worker = reader.Number(),
            SinceUnixMs = reader.Number(),
            Messages = (int)reader.Number(),
            Lane = (byte)reader.Number(),
            PartBytes = reader.Number(),
            Losses = reader.Number(),
            Abandons = reader.Number(),
            IsSuspect = reader.Flag(),
            Reason = reader.Text(),
        };
        item = item.Kind == WorkKind.Wait ? item with { Stream = new(reader.Text(), reader.Text()) { Round = reader.Number() } } : item;
        item = reader.IsAtEnd ? item : ReadOptionalFields(item, ref reader);
        item = reader.IsAtEnd ? item : ReadRareFields(item, ref reader);
        item = reader.IsAtEnd ? item : item with { IsRetry = reader.Flag(), MayFallBack = reader.Flag() };
        return reader.IsAtEnd ? item : item with { Stream = item.Stream! with { Ticket = reader.Number(), Seen = reader.Number() } };
    }

    public static ReadOnlyMemory<byte> Encode(WorkItem item)
    {
        var writer = new RecordWriter();
        writer.Expect(96);
        writer.Octet((byte)item.Kind);
        writer.Text(item.Name);
        writer.Text(item.Version);
        writer.Numbers((long)item.State, item.Number, item.Worker, item.SinceUnixMs, item.Messages, item.Lane, item.PartBytes);
        writer.Numbers(item.Losses, item.Abandons);
        writer.Flag(item.IsSuspect);
        writer.Text(item.Reason);
        if (item.Stream is { } stream)
        {
            writer.Text(stream.Topic);
            writer.Text(stream.Key);
            writer.Number(stream.Round);
        }

        var optionalFrom = writer.Length;
        WriteOptionalFields(writer, item);
        var rareFrom = writer.Length;
        WriteRareFields(writer, item);
        if (item.IsRetry || item.MayFallBack || item.Stream is { Ticket: > 0 })
        {
            writer.Flag(item.IsRetry);
            writer.Flag(item.MayFallBack);
        }

        if (item.Stream is { Ticket: > 0 } watched)
        {
            writer.Numbers(watched.Ticket, watched.Seen);
        }

        // Each unset field is one zero byte.
        var lastSet = writer.Written.Span.LastIndexOfAnyExcept((byte)0);
        return lastSet >= rareFrom ? writer.Written : writer.Written[..(lastSet >= optionalFrom ? rareFrom : optionalFrom)];
    }

    private static WorkItem ReadOptionalFields(WorkItem item, ref CompactReader reader) => item with
    {
        RunsAlone = reader.Flag(),
        IsRepeat = reader.Flag(),
        VersionRule = reader.Choice<VersionRule>(),
        Cause = reader.Choice<WorkCause>(),
        Hub = reader.Text(),
        LastError = reader.Text(),
        Scope = reader.Text(),
        Undoes = reader.Text(),
        BlockedSinceUnixMs = reader.Number(),
        Drops = reader.Number(),
        UndoAtUnixMs = reader.Number(),
        TimeoutMs = reader.Number(),
        HeartbeatTimeoutMs = reader.Number(),
        HeartbeatUnixMs = reader.Number(),
        HeldUntilUnixMs = reader.Number(),
        DroppedFrom = reader.NumberList(),
        LateAttempts = reader.List(static (ref from) => new WorkToken(from.Number(), from.Number())),
    };

    private static void WriteOptionalFields(RecordWriter writer, WorkItem item)
    {
        writer.Flag(item.RunsAlone);
        writer.Flag(item.IsRepeat);
        writer.Octet((byte)item.VersionRule);
        writer.Octet((byte)item.Cause);
        writer.Text(item.Hub);
        writer.Text(item.LastError);
        writer.Text(item.Scope);
        writer.Text(item.Undoes);
        writer.Numbers(item.BlockedSinceUnixMs, item.Drops, item.UndoAtUnixMs);
        writer.Numbers(item.TimeoutMs, item.HeartbeatTimeoutMs, item.HeartbeatUnixMs, item.HeldUntilUnixMs);
        writer.List(item.DroppedFrom, static (to, worker) => to.Number(worker));
        writer.List(item.LateAttempts, static (to, token) => to.Numbers(token.Worker, token.Lease));
    }

    private static WorkItem ReadRareFields(WorkItem item, ref CompactReader reader) => item with
    {
        OutageMs = reader.Number(),
        ReplayCheck = reader.Choice<ReplayCheck>(),
        Flow = FlowClass.Read(ref reader),
        IsReclassified = reader.Flag(),
        NeedsSlot = reader.Flag(),
        HoldsSlot = reader.Flag(),
        PositionAmongKeys = reader.Number(),
    };

    private static void WriteRareFields(RecordWriter writer, WorkItem item)
    {
        writer.Number(item.OutageMs);
        writer.Octet((byte)item.ReplayCheck);
        item.Flow.Write(writer);
        writer.Flag(item.IsReclassified);
        writer.Flag(item.NeedsSlot);
        writer.Flag(item.HoldsSlot);
        writer.Number(item.PositionAmongKeys);
    }
}
