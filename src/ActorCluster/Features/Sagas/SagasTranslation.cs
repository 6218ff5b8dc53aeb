using ActorCluster.Core;
using ActorCluster.Core.Sagas;
using Google.Protobuf;

namespace ActorCluster.Sagas;

/// <summary>Between the wire's words for sagas and the state machine's. Bytes are shared, never copied.</summary>
internal static class SagasTranslation
{
    public static StartSaga ToCore(Wire.StartSaga wire) =>
        new(wire.Id, wire.Definition, wire.DefinitionJson.Memory, wire.Input.Memory, [.. wire.Steps], wire.MustBeNew)
        {
            Trace = wire.Traceparent.Length == 0 ? null : TraceContext.Parse(wire.Traceparent, wire.Tracestate),
            Plan = wire.Plan is null ? null : ToCore(wire.Plan),
        };

    /// <summary>The operation; null where the wire names no outcome.</summary>
    public static AdvanceSaga? ToCore(Wire.AdvanceSaga wire)
    {
        StepOutcome? outcome = wire.OutcomeCase switch
        {
            Wire.AdvanceSaga.OutcomeOneofCase.Succeeded => new StepOutcome.Succeeded(wire.Succeeded.Memory)
            {
                Note = wire.Note,
                IsSkipped = wire.Skipped,
            },
            Wire.AdvanceSaga.OutcomeOneofCase.Retry => new StepOutcome.Retry(wire.Retry.Error, wire.Retry.DueUnixMs)
            {
                IsRefused = wire.Retry.Refused,
            },
            Wire.AdvanceSaga.OutcomeOneofCase.Failed => new StepOutcome.Failed(wire.Failed)
            {
                MayHaveHappened = wire.MayHaveHappened,
                IsPutOff = wire.PutOff,
            },
            Wire.AdvanceSaga.OutcomeOneofCase.Resumed => new StepOutcome.Resumed { IsUndone = wire.Undone },
            Wire.AdvanceSaga.OutcomeOneofCase.Begun => new StepOutcome.Begun(),
            Wire.AdvanceSaga.OutcomeOneofCase.Waiting =>
                new StepOutcome.Waiting((SagaWait)wire.Waiting.Kind, wire.Waiting.Child, wire.Waiting.UntilUnixMs),
            Wire.AdvanceSaga.OutcomeOneofCase.Canceled => new StepOutcome.Canceled(wire.Canceled),
            Wire.AdvanceSaga.OutcomeOneofCase.Mended =>
                new StepOutcome.Mended(wire.Mended.Note, wire.Mended.Input.Memory, wire.Mended.DefinitionJson.Memory),
            _ => null,
        };
        return outcome is null ? null : new AdvanceSaga(wire.Id, wire.Step, wire.Attempt, wire.Compensating, outcome)
        {
            Seen = wire.HasSeen ? wire.Seen : null,
            Term = wire.Term,
            NeedsTxn = wire.NeedsTxn,
        };
    }

    public static Wire.StartSaga ToWire(StartSaga start) => new()
    {
        Id = start.Id,
        Definition = start.Definition,
        DefinitionJson = UnsafeByteOperations.UnsafeWrap(start.DefinitionJson),
        Input = UnsafeByteOperations.UnsafeWrap(start.Input),
        Steps = { start.Steps },
        MustBeNew = start.MustBeNew,
        Traceparent = start.Trace?.Parent ?? "",
        Tracestate = start.Trace?.State ?? "",
        Plan = start.Plan is null ? null : ToWire(start.Plan),
    };

    public static Wire.AdvanceSaga ToWire(AdvanceSaga advance)
    {
        var wire = new Wire.AdvanceSaga
        {
            Id = advance.Id,
            Step = advance.Step,
            Attempt = advance.Attempt,
            Compensating = advance.Compensating,
            Term = advance.Term,
            NeedsTxn = advance.NeedsTxn,
        };
        if (advance.Seen is { } seen)
        {
            wire.Seen = seen;
        }

        switch (advance.Outcome)
        {
            case StepOutcome.Succeeded done:
                wire.Succeeded = UnsafeByteOperations.UnsafeWrap(done.Output);
                (wire.Note, wire.Skipped) = (done.Note, done.IsSkipped);
                break;
            case StepOutcome.Retry retry:
                wire.Retry = new Wire.Retry { Error = retry.Error, DueUnixMs = retry.DueUnixMs, Refused = retry.IsRefused };
                break;
            case StepOutcome.Failed failed:
                wire.Failed = failed.Error;
                (wire.MayHaveHappened, wire.PutOff) = (failed.MayHaveHappened, failed.IsPutOff);
                break;
            case StepOutcome.Resumed resumed:
                (wire.Resumed, wire.Undone) = (true, resumed.IsUndone);
                break;
            case StepOutcome.Begun:
                wire.Begun = true;
                break;
            case StepOutcome.Waiting waiting:
                wire.Waiting = new Wire.Waiting { Kind = (int)waiting.For, Child = waiting.Name, UntilUnixMs = waiting.UntilUnixMs };
                break;
            case StepOutcome.Canceled canceled:
                wire.Canceled = canceled.Reason;
                break;
            case StepOutcome.Mended mended:
                wire.Mended = new Wire.Mended
                {
                    Note = mended.Note,
                    Input = UnsafeByteOperations.UnsafeWrap(mended.Input),
                    DefinitionJson = UnsafeByteOperations.UnsafeWrap(mended.DefinitionJson),
                };
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(advance), advance.Outcome, "not an outcome");
        }

        return wire;
    }

    public static Wire.SagaStarted ToWire(SagaStarted started) => new() { Id = started.Id };

    public static Wire.SagaAdvanced ToWire(SagaAdvanced advanced) =>
        new() { Id = advanced.Id, Status = advanced.Status.ToString(), Saga = advanced.Saga };

    internal static StartSaga ToCore(Wire.StartWithBaseline wire) =>
        ToCore(wire.Start ?? throw new FormatException("a baseline without a saga")) with { Baseline = wire.Baseline.Memory };

    private static SagaPlan ToCore(Wire.SagaPlan wire) => new()
    {
        Version = wire.Version,
        StartAtUnixMs = wire.StartAtUnixMs,
        Limit = wire.Limit,
        KeyLimit = wire.KeyLimit,
        Key = wire.Key,
        Depth = wire.Depth,
        Parent = wire.Parent.Length == 0 ? null : wire.Parent,
        Pivot = wire.HasPivot ? wire.Pivot : null,
        Parallel = wire.Parallel.ToArray(),
        Subscriptions = wire.Subscriptions.Select(each => new SagaSubscription(each.Step, each.Topic, each.Name, each.Key)).ToArray(),
    };

    private static Wire.SagaPlan ToWire(SagaPlan plan)
    {
        var wire = new Wire.SagaPlan
        {
            Version = plan.Version,
            StartAtUnixMs = plan.StartAtUnixMs,
            Limit = plan.Limit,
            KeyLimit = plan.KeyLimit,
            Key = plan.Key,
            Depth = plan.Depth,
            Parent = plan.Parent ?? "",
            Parallel = { plan.Parallel },
        };
        wire.Subscriptions.Add(plan.Subscriptions.Select(each =>
            new Wire.SagaSubscription { Step = each.Step, Topic = each.Topic, Name = each.Name, Key = each.Key }));
        if (plan.Pivot is { } pivot)
        {
            wire.Pivot = pivot;
        }

        return wire;
    }
}
