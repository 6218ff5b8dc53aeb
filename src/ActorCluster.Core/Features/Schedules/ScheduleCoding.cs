using ActorCluster.Core.Records;

namespace ActorCluster.Core.Schedules;

/// <summary>The bytes of schedules in the store and in the log. Each reader throws a <see cref="FormatException"/> for others.</summary>
internal static class ScheduleCoding
{
    private enum Verb : byte
    {
        Put = 1,
        Delete = 2,
        Pause = 3,
        Resume = 4,
        Trigger = 5,
        Advance = 6,
    }

    public static ReadOnlyMemory<byte> Encode(ScheduleOperation operation)
    {
        var writer = new RecordWriter();
        writer.Text(operation.Name);
        switch (operation)
        {
            case PutSchedule put:
                writer.Octet((byte)Verb.Put);
                Write(writer, put.Spec);
                writer.Text(put.Owner);
                break;
            case DeleteSchedule:
                writer.Octet((byte)Verb.Delete);
                break;
            case PauseSchedule pause:
                writer.Octet((byte)(pause.IsPaused ? Verb.Pause : Verb.Resume));
                break;
            case TriggerSchedule trigger:
                writer.Octet((byte)Verb.Trigger);
                writer.Text(trigger.RunId);
                break;
            case AdvanceSchedule advance:
                writer.Octet((byte)Verb.Advance);
                writer.Numbers(advance.Stamp, advance.DueUnixMs);
                writer.List<RunRecord>(advance.Run is { } run ? [run] : [], WriteRun);
                writer.Text(advance.Problem);
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation, "an operation that has no wire form");
        }

        return writer.Written;
    }

    public static ScheduleOperation Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new CompactReader(bytes);
        var name = reader.Text();
        ScheduleOperation operation = (Verb)reader.Octet() switch
        {
            Verb.Put => new PutSchedule(name, ReadSpec(ref reader), reader.Text()),
            Verb.Delete => new DeleteSchedule(name),
            Verb.Pause => new PauseSchedule(name, IsPaused: true),
            Verb.Resume => new PauseSchedule(name, IsPaused: false),
            Verb.Trigger => new TriggerSchedule(name, reader.Text()),
            Verb.Advance => new AdvanceSchedule(name, reader.Number(), Time(ref reader), ReadOptionalRun(ref reader), reader.Text()),
            var other => throw new FormatException($"a change of a schedule has no verb {other}"),
        };
        return reader.IsAtEnd ? operation : throw new FormatException("a change of a schedule has an unknown part");
    }

    public static ReadOnlyMemory<byte> Row(StoredSchedule schedule)
    {
        var writer = new RecordWriter();
        Write(writer, schedule.Spec);
        writer.Text(schedule.Owner);
        writer.Numbers(schedule.Stamp, schedule.IsPaused ? 1 : 0, schedule.SettledUnixMs, schedule.DueUnixMs, schedule.Runs);
        writer.Text(schedule.Problem);
        writer.Text(schedule.LastRunId);
        writer.List(schedule.Recent, WriteRun);
        if (schedule.Replaced.Count > 0)
        {
            writer.List(schedule.Replaced, static (to, replaced) =>
            {
                Write(to, replaced.Timing);
                to.Number(replaced.UntilUnixMs);
            });
        }

        return writer.Written;
    }

    public static StoredSchedule ReadRow(string name, byte[] row)
    {
        var reader = new CompactReader(row);
        return new StoredSchedule(name, ReadSpec(ref reader), reader.Text())
        {
            Stamp = reader.Number(),
            IsPaused = reader.Flag(),
            SettledUnixMs = reader.Number(),
            DueUnixMs = reader.Number(),
            Runs = reader.Number(),
            Problem = reader.Text(),
            LastRunId = reader.Text(),
            Recent = reader.List(ReadRun),
            Replaced = reader.IsAtEnd ? [] : reader.List(static (ref from) => new ReplacedTiming(ReadTiming(ref from), from.Number())),
        };
    }

    private static void Write(RecordWriter writer, ScheduleSpec spec)
    {
        var (timing, action, overlap, missed) = spec;
        Write(writer, timing);
        writer.Number((long)action.Kind);
        Array.ForEach([action.Name, action.Input, action.EventType, action.EventKey, action.WorkflowVersion], writer.Text);
        writer.Numbers((long)overlap, (long)missed);
    }

    private static void Write(RecordWriter writer, ScheduleTiming timing)
    {
        writer.Text(timing.Cron);
        writer.Text(timing.TimeZone);
        writer.Numbers(timing.EveryMs, timing.StartUnixMs, timing.EndUnixMs);
    }

    private static ScheduleTiming ReadTiming(ref CompactReader reader) =>
        new(reader.Text(), reader.Text(), Time(ref reader), Time(ref reader), Time(ref reader));

    private static ScheduleSpec ReadSpec(ref CompactReader reader) => new(
        ReadTiming(ref reader),
        new ScheduleAction(reader.Choice<ActionKind>(), reader.Text(), reader.Text())
        {
            EventType = reader.Text(),
            EventKey = reader.Text(),
            WorkflowVersion = reader.Text(),
        },
        reader.Choice<OverlapPolicy>(),
        reader.Choice<MissedPolicy>());

    private static void WriteRun(RecordWriter writer, RunRecord run)
    {
        writer.Numbers((long)run.Outcome, run.ScheduledUnixMs);
        writer.Text(run.Detail);
        writer.Number(run.Count);
    }

    private static RunRecord ReadRun(ref CompactReader reader) =>
        new(reader.Choice<RunOutcome>(), Time(ref reader), reader.Text(), reader.Number());

    private static RunRecord? ReadOptionalRun(ref CompactReader reader) => reader.List(ReadRun) switch
    {
        [] => null,
        [var only] => only,
        _ => throw new FormatException("a step of a schedule has several runs"),
    };

    private static long Time(ref CompactReader reader) =>
        reader.Number() is >= 0 and var ms && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? ms
            : throw new FormatException("a time of a schedule is out of range");
}
