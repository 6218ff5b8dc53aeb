using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>The form of an event in the log and in the store. Rare fields stand behind one flag.</summary>
internal static class EventCoding
{
    public static ReadOnlyMemory<byte> Encode(WorkflowEvent item)
    {
        var writer = new RecordWriter();
        writer.Expect(64 + (item.Data?.Length ?? 0));
        Write(writer, item);
        return writer.Written;
    }

    public static WorkflowEvent Decode(ReadOnlyMemory<byte> bytes) => FieldCoding.Decode(bytes, Read);

    public static void Write(RecordWriter writer, WorkflowEvent item)
    {
        writer.Octet((byte)item.Kind);
        writer.Number(item.TaskId + 1L);
        writer.Number(item.AtUnixMs);
        writer.OptionalText(item.Name);
        writer.OptionalText(item.Version);
        writer.OptionalText(item.Data);
        var isPlain = item is
        {
            Target: null, RequestId: null, DueUnixMs: 0, Status: WorkflowStatus.Pending, Failure: null, Tags: null, Trace: null,
            Sender: null, LockSet: null, CarrierName: null, Commit: null,
        };
        writer.Optional(isPlain ? null : item, WriteRare);
    }

    public static WorkflowEvent Read(ref CompactReader reader)
    {
        var item = new WorkflowEvent(reader.Choice<WorkflowEventKind>())
        {
            TaskId = (int)(reader.Number() - 1),
            AtUnixMs = reader.Number(),
            Name = reader.OptionalText(),
            Version = reader.OptionalText(),
            Data = reader.OptionalText(),
        };
        return !reader.Flag() ? item : item with
        {
            Target = reader.OptionalText(),
            RequestId = reader.OptionalText(),
            DueUnixMs = reader.Number(),
            Status = reader.Choice<WorkflowStatus>(),
            Failure = reader.Flag() ? ReadFailure(ref reader) : null,
            Tags = reader.Flag() ? reader.Map() : null,
            Trace = reader.Flag() ? new(reader.Text(), reader.OptionalText()) : null,
            Sender = reader.Flag() ? ReadSender(ref reader) : null,
            LockSet = reader.Flag() ? reader.Texts() : null,
            CarrierName = reader.OptionalText(),
            Commit = reader.Flag() ? ReadCommit(ref reader) : null,
        };
    }

    public static void WriteFailure(RecordWriter writer, WorkflowFailure failure)
    {
        writer.Text(failure.Type);
        writer.Text(failure.Message);
        writer.OptionalText(failure.StackTrace);
        writer.Flag(failure.IsNonRetriable);
        writer.Bytes(failure.Details.Span);
    }

    public static WorkflowFailure ReadFailure(ref CompactReader reader) =>
        new(reader.Text(), reader.Text()) { StackTrace = reader.OptionalText(), IsNonRetriable = reader.Flag(), Details = reader.Bytes() };

    public static void WriteSender(RecordWriter writer, WorkflowSender sender)
    {
        writer.Text(sender.Id);
        writer.Text(sender.ExecutionId);
        writer.Number(sender.TaskId + 1L);
        writer.OptionalText(sender.Name);
        writer.OptionalText(sender.Version);
    }

    public static WorkflowSender ReadSender(ref CompactReader reader) =>
        new(reader.Text(), reader.Text(), (int)(reader.Number() - 1)) { Name = reader.OptionalText(), Version = reader.OptionalText() };

    private static void WriteRare(RecordWriter writer, WorkflowEvent item)
    {
        writer.OptionalText(item.Target);
        writer.OptionalText(item.RequestId);
        writer.Number(item.DueUnixMs);
        writer.Octet((byte)item.Status);
        writer.Optional(item.Failure, WriteFailure);
        writer.Optional(item.Tags, FieldCoding.Map);
        writer.Optional(item.Trace, static (to, trace) =>
        {
            to.Text(trace.Parent);
            to.OptionalText(trace.State);
        });
        writer.Optional(item.Sender, WriteSender);
        writer.Optional(item.LockSet, FieldCoding.Texts);
        writer.OptionalText(item.CarrierName);
        writer.Optional(item.Commit, WriteCommit);
    }

    private static void WriteCommit(RecordWriter writer, WorkflowCommit commit)
    {
        writer.List(commit.Conditions, static (to, condition) =>
        {
            to.Bytes(condition.Keys.Key.Span);
            to.Numbers((long)condition.Target, (long)condition.Result, condition.Number);
            to.Bytes(condition.Value.Span);
        });
        writer.List(commit.Puts, static (to, put) =>
        {
            to.Bytes(put.Key.Span);
            to.Bytes(put.Value.Span);
            to.Number(put.Lease);
        });
        writer.List(commit.Deletes, static (to, delete) => to.Bytes(delete.Keys.Key.Span));

        // A stream's condition is stored as a batch without events, which no commit can have otherwise.
        var conditions = commit.StreamConditions.Select(each => new Publish(each.Topic, [])
        {
            ExpectedVersions = [new(each.Key, each.Version)],
            ExpectedLast = each.LastOffset is { } offset ? new(offset) : null,
        });
        List<Publish> batches = [.. commit.Batches, .. conditions];
        writer.List(batches, static (to, batch) => to.Bytes(PublishCoding.Encode(batch).Span));
    }

    /// <summary>Copies the events, because a topic keeps its latest ones in memory.</summary>
    private static WorkflowCommit ReadCommit(ref CompactReader reader) => WithStreamConditions(new(
        reader.List(static (ref from) => new KeyCompare(
            KeyRange.Single(from.Bytes()), (CompareTarget)from.Number(), (CompareResult)from.Number(), from.Number(), from.Bytes())),
        reader.List(static (ref from) => new Put(from.Bytes(), from.Bytes(), from.Number())),
        reader.List(static (ref from) => new DeleteRange(KeyRange.Single(from.Bytes()))),
        reader.List(static (ref from) => PublishCoding.Decode(from.Bytes().ToArray()))));

    private static WorkflowCommit WithStreamConditions(WorkflowCommit stored) => stored with
    {
        Batches = [.. stored.Batches.Where(batch => batch.Events.Count > 0)],
        StreamConditions =
        [
            .. from batch in stored.Batches
               where batch.Events.Count == 0
               from check in batch.ExpectedVersions
               select new RequireStreamVersion(batch.Topic, check.Key, check.Version) { LastOffset = batch.ExpectedLast?.Value },
        ],
    };
}
