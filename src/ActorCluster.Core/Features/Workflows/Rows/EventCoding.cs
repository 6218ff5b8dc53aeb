using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>The form of an event in the log and in the store. Rare fields stand behind one flag.</summary>
internal static class EventCoding
{
    private enum CommitForm : byte
    {
        None,
        Lists,
        Message,
    }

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
            Commit = ReadCommit(ref reader),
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
        WriteCommit(writer, item.Commit);
    }

    private static void WriteCommit(RecordWriter writer, WorkflowCommit? commit)
    {
        switch (commit)
        {
            case CommitMessage message:
                writer.Octet((byte)CommitForm.Message);
                writer.Bytes(message.Bytes.Span);
                break;
            case Format11Commit lists:
                writer.Octet((byte)CommitForm.Lists);
                lists.Write(writer);
                break;
            default:
                writer.Octet((byte)CommitForm.None);
                break;
        }
    }

    private static WorkflowCommit? ReadCommit(ref CompactReader reader) => reader.Choice<CommitForm>() switch
    {
        CommitForm.Message => new CommitMessage(reader.Bytes()),
        CommitForm.Lists => Format11Commit.Read(ref reader),
        _ => null,
    };
}
