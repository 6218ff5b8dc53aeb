using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>
/// The operations' form in the log: the operation's place in this list, and then its fields. An optional field stands
/// last, and only if it is set.
/// </summary>
internal static class WorkflowCoding
{
    private static readonly Codec[] All =
    [
        Codec.Of<StartWorkflow>(WriteStart, ReadStart),
        Codec.Of<RaiseWorkflowEvent>(
            (to, raise) => WriteAbout(to, raise.Id, raise.Input, raise.IsOptional).Text(raise.Name),
            ReadRaise),
        About<TerminateWorkflow>(
            terminate => (terminate.Id, terminate.Output, terminate.IsRecursive),
            (id, output, flag) => new(id, output) { IsRecursive = flag }),
        About<SuspendWorkflow>(suspend => (suspend.Id, suspend.Reason, false), (id, reason, _) => new(id, reason)),
        About<ResumeWorkflow>(resume => (resume.Id, resume.Reason, false), (id, reason, _) => new(id, reason)),
        About<RewindWorkflow>(rewind => (rewind.Id, rewind.Reason, false), (id, reason, _) => new(id, reason)),
        About<RetryParkedWork>(retry => (retry.Id, null, retry.Skips), (id, _, flag) => new(id) { Skips = flag }),
        Codec.Of<PurgeWorkflow>(
            (to, purge) => WriteAbout(to, purge.Id, purge.ExecutionId, purge.IsRecursive).Flag(purge.IsOptional),
            (ref from) => new(from.Text()) { ExecutionId = from.OptionalText(), IsRecursive = from.Flag(), IsOptional = from.Flag() }),
        Codec.Of<SignalEntity>(WriteSignal, ReadSignal),
        Codec.Of<ConnectWorker>((to, connect) => connect.Worker.Write(to), (ref from) => new(Worker.Read(ref from))),
        Codec.Of<DisconnectWorker>(
            WriteDisconnect, (ref from) => new(from.Number(), from.Number()) { IsOrderly = !from.IsAtEnd && from.Flag() }),
        Codec.Of<RenewWorkers>((to, renew) => to.Text(renew.Node), (ref from) => new(from.Text())),
        Codec.Of<ExpireWorker>((to, expire) => to.Numbers(expire.Id, expire.Renewals), (ref from) => new(from.Number(), from.Number())),
        Codec.Of<AdvanceWorkflows>((to, advance) => to.Number(advance.KeepEndedMs), (ref from) => new(from.Number())),
        Codec.Of<AbandonWork>(
            (to, abandon) => WriteLease(to, abandon).Text(abandon.Reason),
            (ref from) => new(ReadToken(ref from), from.Choice<WorkKind>(), from.Text())),
        Codec.Of<StageWork>(
            WriteStage, (ref from) => new(ReadToken(ref from), from.Choice<WorkKind>(), from.Number(), from.List(EventCoding.Read))),
        Codec.Of<CompleteWork>(WriteCompletion, ReadCompletion),
        Codec.Of<PostponeWork>(
            (to, postpone) => to.Numbers(postpone.Token.Worker, postpone.Token.Lease, postpone.DueUnixMs),
            (ref from) => new(ReadToken(ref from), from.Number())),
        Codec.Of<StopWorker>((to, stop) => to.Numbers(stop.Id, stop.HasStopped ? 1 : 0), (ref from) => new(from.Number(), from.Flag())),
        Codec.Of<ConfirmAttempts>(WriteConfirmation, (ref from) => new(from.List(ReadToken), from.List(ReadToken))),
        Codec.Of<ResolveWork>(WriteResolution, ReadResolution),
        About<CancelWorkflow>(
            cancel => (cancel.Id, cancel.Reason, cancel.IsInCommit),
            (id, reason, flag) => new(id, reason) { IsInCommit = flag }),
        Codec.Of<GuardedChange>(WriteGuarded, (ref from) => new(from.Text(), from.Text(), Decode(from.Bytes()))),
        Codec.Of<ChangeLimit>(ChangeLimit.Write, ChangeLimit.Read),
        Codec.Of<StartOrSignal>(WriteStartOrSignal, (ref from) => new(from.Text(), from.OptionalText(), ReadStart(ref from))),
        Codec.Of<ConnectWithLimits>(ConnectWithLimits.Write, ConnectWithLimits.Read),
        Codec.Of<ExpireClaims>(ExpireClaims.Write, ExpireClaims.Read),
        About<DismissFailure>(dismiss => (dismiss.Id, dismiss.Reason, false), (id, reason, _) => new(id, reason)),
        Codec.Of<ConnectWithBreakers>(ConnectWithBreakers.Write, ConnectWithBreakers.Read),
        Codec.Of<MoveCircuit>(MoveCircuit.Write, MoveCircuit.Read),
        Codec.Of<ReportStall>(ReportStall.Write, ReportStall.Read),
        Codec.Of<StartAnew>((to, anew) => WriteStart(to, anew.Start), (ref from) => new(ReadStart(ref from))),
        Codec.Of<RecordFirstTurn>(RecordFirstTurn.Write, RecordFirstTurn.Read),
    ];

    private static readonly Dictionary<Type, int> Places = All.Index().ToDictionary(each => each.Item.Type, each => each.Index);

    /// <summary>Operations that an earlier release cannot read have a kind of their own, which waits for the members' agreement.</summary>
    public static int KindOf(WorkflowOperation operation) => operation switch
    {
        CompleteWork done when HasMessages(done.Events) || HasMessages(done.NextTurn?.Response ?? []) => LogKind.TurnWithCommit,
        StageWork part when HasMessages(part.Events) => LogKind.TurnWithCommit,
        ConnectWorker { Worker.HasServiceFields: true } or ConnectWithLimits { Worker.HasServiceFields: true } => LogKind.WorkerDefaults,
        CompleteWork done when HasWaits(done.Events) || HasWaits(done.NextTurn?.Response ?? []) => LogKind.StateWaits,
        StageWork part when HasWaits(part.Events) => LogKind.StateWaits,
        CompleteWork { TurnAfterCommit: not null } => LogKind.ShortDecisions,
        StartAnew => LogKind.StartAnew,
        RecordFirstTurn => LogKind.FirstTurn,
        ConnectWithBreakers or MoveCircuit => LogKind.WorkerBreakers,
        ConnectWithLimits or ExpireClaims => LogKind.WorkerLimits,
        ChangeLimit or StartOrSignal or StartWorkflow { PrefersCurrentVersion: true } => LogKind.WorkflowControl,
        CancelWorkflow { IsInCommit: true } => LogKind.CancelInCommit,
        DismissFailure or GuardedChange { Guarded: DismissFailure } => LogKind.DismissFailure,
        ReportStall => LogKind.ReportStall,
        _ => LogKind.Workflow,
    };

    public static ReadOnlyMemory<byte> Encode(WorkflowOperation operation)
    {
        var (writer, place) = (new RecordWriter(), Places[operation.GetType()]);
        writer.Expect(128);
        writer.Octet((byte)place);
        All[place].Write(writer, operation);
        return writer.Written;
    }

    /// <exception cref="FormatException">The bytes have a part that this release does not know.</exception>
    public static WorkflowOperation Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var place = reader.Octet();
        var operation = place < All.Length
            ? All[place].Read(ref reader)
            : throw new FormatException($"workflows have no operation {place}");
        return reader.IsAtEnd ? operation : throw new FormatException($"a {operation.GetType().Name} has an unknown part");
    }

    private static bool HasMessages(IReadOnlyList<WorkflowEvent> response) => response.Any(each => each.Commit is CommitMessage);

    private static bool HasWaits(IReadOnlyList<WorkflowEvent> response) =>
        response.Any(each => each.Kind == WorkflowEventKind.Looked || StateWaits.StreamOf(each) is not null);

    /// <summary>Most operations on an instance are its ID, a text and a flag.</summary>
    private static Codec About<T>(Func<T, (string Id, string? Text, bool Flag)> split, Func<string, string?, bool, T> join)
        where T : WorkflowOperation => Codec.Of<T>(
            (to, operation) =>
            {
                var (id, text, flag) = split(operation);
                WriteAbout(to, id, text, flag);
            },
            (ref from) => join(from.Text(), from.OptionalText(), from.Flag()));

    private static RecordWriter WriteAbout(RecordWriter writer, string id, string? text, bool flag)
    {
        writer.Text(id);
        writer.OptionalText(text);
        writer.Flag(flag);
        return writer;
    }

    private static RaiseWorkflowEvent ReadRaise(ref CompactReader reader)
    {
        var (id, input, isOptional) = (reader.Text(), reader.OptionalText(), reader.Flag());
        return new(id, reader.Text(), input) { IsOptional = isOptional };
    }

    private static void WriteStart(RecordWriter writer, StartWorkflow start)
    {
        writer.Text(start.Id);
        EventCoding.Write(writer, start.ToEvent());
        writer.Octet((byte)start.Replaces);
        writer.Flag(start.KeepsExisting);
        if (start.PrefersCurrentVersion)
        {
            writer.Text(start.Hub);
            writer.Flag(true);
        }
        else
        {
            WriteHub(writer, start.Hub);
        }
    }

    private static StartWorkflow ReadStart(ref CompactReader reader)
    {
        var (id, start) = (reader.Text(), EventCoding.Read(ref reader));
        return new(id, start.Name ?? "", start.Data)
        {
            Version = start.Version,
            StartAtUnixMs = start.DueUnixMs,
            Tags = start.Tags,
            Trace = start.Trace,
            Replaces = (WorkflowStatuses)reader.Octet(),
            KeepsExisting = reader.Flag(),
            Hub = ReadHub(ref reader),
            PrefersCurrentVersion = !reader.IsAtEnd && reader.Flag(),
        };
    }

    private static void WriteStartOrSignal(RecordWriter writer, StartOrSignal both)
    {
        writer.Text(both.EventName);
        writer.OptionalText(both.EventData);
        WriteStart(writer, both.Start);
    }

    private static void WriteSignal(RecordWriter writer, SignalEntity signal)
    {
        writer.Text(signal.Id);
        EventCoding.Write(writer, signal.ToEvent());
        WriteHub(writer, signal.Hub);
    }

    private static SignalEntity ReadSignal(ref CompactReader reader)
    {
        var (id, signal) = (reader.Text(), EventCoding.Read(ref reader));
        return new(id, signal.Name ?? "", signal.Data)
        {
            RequestId = signal.RequestId ?? "",
            DueUnixMs = signal.DueUnixMs,
            Hub = ReadHub(ref reader),
        };
    }

    private static void WriteHub(RecordWriter writer, string hub)
    {
        if (hub != "")
        {
            writer.Text(hub);
        }
    }

    private static string ReadHub(ref CompactReader reader) => reader.IsAtEnd ? "" : reader.Text();

    private static void WriteDisconnect(RecordWriter writer, DisconnectWorker disconnect)
    {
        writer.Numbers(disconnect.Id, disconnect.LastSentLease);
        if (disconnect.IsOrderly)
        {
            writer.Flag(true);
        }
    }

    private static void WriteConfirmation(RecordWriter writer, ConfirmAttempts confirmation)
    {
        writer.List(confirmation.Heartbeats, static (to, token) => to.Numbers(token.Worker, token.Lease));
        writer.List(confirmation.Detached, static (to, token) => to.Numbers(token.Worker, token.Lease));
    }

    private static void WriteResolution(RecordWriter writer, ResolveWork resolution)
    {
        writer.Text(resolution.Id);
        writer.Octet((byte)resolution.Action);
        writer.OptionalText(resolution.Text);
        writer.OptionalText(resolution.Activity);
        writer.OptionalNumber(resolution.TaskId);
    }

    private static ResolveWork ReadResolution(ref CompactReader reader) => new(reader.Text(), reader.Choice<WorkAction>())
    {
        Text = reader.OptionalText(),
        Activity = reader.OptionalText(),
        TaskId = (int?)reader.OptionalNumber(),
    };

    private static void WriteGuarded(RecordWriter writer, GuardedChange change)
    {
        writer.Text(change.Id);
        writer.Text(change.ExecutionId);
        writer.Bytes(Encode(change.Guarded).Span);
    }

    private static RecordWriter WriteLease(RecordWriter writer, LeaseOperation operation)
    {
        writer.Numbers(operation.Token.Worker, operation.Token.Lease);
        writer.Octet((byte)operation.Kind);
        return writer;
    }

    private static WorkToken ReadToken(ref CompactReader reader) => new(reader.Number(), reader.Number());

    private static void WriteStage(RecordWriter writer, StageWork stage)
    {
        WriteLease(writer, stage).Number(stage.Place);
        writer.List(stage.Events, EventCoding.Write);
    }

    private static void WriteCompletion(RecordWriter writer, CompleteWork completion)
    {
        WriteLease(writer, completion).List(completion.Events, EventCoding.Write);
        writer.Optional(completion.Refusal, EventCoding.WriteFailure);
        if (completion.NextTurn is { } early)
        {
            early.History.Write(writer);
            writer.Number(early.AtUnixMs);
            writer.List(early.Response, EventCoding.Write);
        }

        if (completion.TurnAfterCommit is { } following)
        {
            writer.List(following, EventCoding.Write);
        }
    }

    /// <summary>Only an activity has an early turn, and its result has a turn after a commit only with that.</summary>
    private static CompleteWork ReadCompletion(ref CompactReader reader)
    {
        var completion = new CompleteWork(ReadToken(ref reader), reader.Choice<WorkKind>(), reader.List(EventCoding.Read));
        return completion with
        {
            Refusal = reader.Flag() ? EventCoding.ReadFailure(ref reader) : null,
            NextTurn = reader.IsAtEnd || completion.Kind == WorkKind.Turn
                ? null
                : new EarlyTurn(HistoryMark.Read(ref reader), reader.Number(), reader.List(EventCoding.Read)),
            TurnAfterCommit = reader.IsAtEnd ? null : reader.List(EventCoding.Read),
        };
    }

    private sealed record Codec(Type Type, Action<RecordWriter, WorkflowOperation> Write, FieldReader<WorkflowOperation> Read)
    {
        public static Codec Of<T>(Action<RecordWriter, T> write, FieldReader<T> read)
            where T : WorkflowOperation => new(typeof(T), (to, operation) => write(to, (T)operation), (ref from) => read(ref from));
    }
}
