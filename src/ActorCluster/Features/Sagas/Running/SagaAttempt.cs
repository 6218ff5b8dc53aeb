using System.Diagnostics;
using System.Net;
using System.Text;
using ActorCluster.Client.Values;
using ActorCluster.Core;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Calls;
using ActorCluster.Sagas.HttpCalls;
using ActorCluster.Settings;
using ActorCluster.Telemetry;

namespace ActorCluster.Sagas.Running;

/// <summary>One attempt at a step: makes the call, and says what its end means.</summary>
/// <param name="saga">The saga, at the step.</param>
/// <param name="definition">What the step does.</param>
/// <param name="settings">Attempts and times.</param>
/// <param name="compensating">It is the step's compensation.</param>
/// <param name="isRepeated">The same attempt may have been made before, and nobody knows how it ended.</param>
/// <param name="time">The clock.</param>
/// <param name="calls">Runs steps in C#.</param>
internal sealed class SagaAttempt(
    SagaState saga, SagaDefinition definition, SagaSettings settings, bool compensating, bool isRepeated, TimeProvider time,
    CodeCalls calls)
{
    public const int MaxErrorText = 1000;

    /// <summary>Marks a line of the history that stands for no call. Stored histories hold this text, so it must not change.</summary>
    public const string NotWaitedFor = "not waited for: somebody asked for the next attempt";

    /// <summary>The longest wait that a Retry-After header can ask for.</summary>
    private static readonly TimeSpan s_longestWait = TimeSpan.FromDays(1);

    /// <summary>More than a timer can take is no limit.</summary>
    private static readonly TimeSpan s_longestTimeout = TimeSpan.FromMilliseconds(int.MaxValue);

    private readonly SagaStep step = definition.Steps[saga.Step];

    /// <inheritdoc cref="SagaLeader.Late"/>
    public LateActions? Late { get; init; }

    /// <summary>Null outside a test's fault mode.</summary>
    public FaultInjector? Faults { get; init; }

    /// <summary>False for the compensation of a step that has none.</summary>
    public bool MakesCall => (compensating ? step.Compensation : step.Action) is not null;

    /// <summary>A call before this attempt may have taken effect.</summary>
    public bool IsInDoubt => isRepeated || MayHaveHappenedBefore();

    /// <summary>As <see cref="IsInDoubt"/>, and the step's condition has held once, whatever it says of a mended input.</summary>
    public bool IsRetryInDoubt =>
        MayHaveHappenedBefore() || (isRepeated && saga.History.Any(entry => IsOwn(entry) && entry.Outcome == "refused"));

    public static TimeSpan TimeoutOf(SagaStep step, SagaDefinition definition, SagaSettings settings) =>
        step.Retries?.Timeout ?? definition.StepTimeout ?? settings.StepTimeout;

    /// <summary>Runs the step; throws what the step throws, and a <see cref="TimeoutException"/> where it takes too long.</summary>
    public async Task<StepOutcome> RunAsync(CancellationToken cancellationToken)
    {
        var action = compensating ? step.Compensation : step.Action;
        if (action is null)
            return new StepOutcome.Succeeded(default) { IsSkipped = true };

        if (definition.Json.IsEmpty && calls.Application is { } application)
        {
            await application.WhenReadyForAsync(saga.StartedUnixMs, cancellationToken);
        }

        // What this thread did before belongs to other traces.
        Activity.Current = null;
        Traces.Enter(saga.Trace);
        var span = SagaSpans.BeginAttempt(saga, isCall: !definition.Json.IsEmpty, compensating);
        try
        {
            return await (Faults is { } faults
                ? RunWithFaultsAsync(faults, action, span, cancellationToken)
                : RunAsync(action, span, cancellationToken));
        }
        catch (Exception cause)
        {
            span.Fail(cause.GetType().FullName!, TextOf(cause));
            throw;
        }
        finally
        {
            Traces.End(span);
        }
    }

    /// <summary>A repeat is the same attempt as a new leader makes it, which cannot know whether the earlier call took effect.</summary>
    private Task<StepOutcome> RunWithFaultsAsync(
        FaultInjector faults, SagaStepAction action, Activity? span, CancellationToken cancellationToken)
    {
        var name = $"saga {saga.Definition}, {(compensating ? "compensation of" : "step")} {step.Name}";
        return faults.RunAsync(new(name, saga.Attempt), RunOnceAsync, cancellationToken);

        Task<StepOutcome> RunOnceAsync(bool isRepeat)
        {
            isRepeated |= isRepeat;
            return RunAsync(action, span, cancellationToken);
        }
    }

    private async Task<StepOutcome> RunAsync(SagaStepAction action, Activity? span, CancellationToken cancellationToken)
    {
        using var observed = (time as SkippingTime)?.BeginCall(saga.Id);
        var hasWaited = compensating && definition.Json.IsEmpty && Late is { } late && await late.WaitAsync(saga, cancellationToken);
        var timeout = TimeoutOf(step, definition, settings);
        timeout = timeout < s_longestTimeout ? timeout : s_longestTimeout;
        using var over = new CancellationTokenSource(timeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, over.Token);
        var report = new SagaStepReport(over.Token, span);
        if (hasWaited)
        {
            report.Add("waited for the action, which was still running");
        }

        try
        {
            var call = definition.Json.IsEmpty
                ? CallAsync(calls, action, StoredContext(report), limit.Token)
                : action(Context(report), limit.Token);
            var output = await call.WaitAsync(limit.Token);

            // Nobody reads the output of a compensation.
            return new StepOutcome.Succeeded(compensating ? default : SagaJson.OutputOf(output)) { Note = report.Note };
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            var note = $"{LostOutputs.Cut}was not whole within {timeout.TotalSeconds} s: it is not kept";
            return report.IsDone
                ? new StepOutcome.Succeeded(default) { Note = note }
                : throw new TimeoutException($"step '{step.Name}' did not end within {timeout.TotalSeconds} s");
        }
    }

    private Task<string> CallAsync(CodeCalls code, SagaStepAction action, SagaStepContext context, CancellationToken limit)
    {
        if (compensating && !context.Outputs.ContainsKey(step.Name) && code.Actions.LateOutputOf(RunningActions.IdOf(saga)) is { } output)
        {
            context = context.WithOutput(step.Name, SagaJson.OutputOf(output));
        }

        var call = code.RunAsync(action, LostOutputs.Guard(context), limit);
        return compensating || step.Compensation is null
            ? call
            : code.Actions.TrackAsync(RunningActions.IdOf(saga), Late?.SettledAsync(saga, call) ?? call, limit);
    }

    /// <summary>What an attempt that threw comes to: another attempt later, or no other one.</summary>
    /// <param name="cause">What it threw.</param>
    /// <param name="now">The time.</param>
    public StepOutcome OutcomeOf(Exception cause, DateTimeOffset now)
    {
        var failed = cause as SagaStepFailedException;
        var isHeldBack = cause is ActionStillRunningException;

        // A step in C# may have done anything before one of its calls was turned away.
        var didNothing = failed is null ? isHeldBack || (!definition.Json.IsEmpty && IsRefused(cause)) : !failed.MayHaveHappened;
        var isRefused = didNothing && !isRepeated;
        var doubt = didNothing && isRepeated && !compensating ? " (an earlier call may have done it)" : "";
        var error = SagaText.Short(MessageOf(cause), MaxErrorText - doubt.Length) + doubt;
        var (attempts, since) = Earlier(now);

        // Where there is no way back, time ends the attempts instead of their number.
        var isByTime = compensating || (FlowRules.IsPastPivot(saga) && step.Retries?.MaxAttempts is null);
        var maxAttempts = step.Retries?.MaxAttempts ?? definition.MaxAttempts ?? settings.MaxAttempts;
        if (failed is not null || (isByTime ? now - since >= settings.CompensateFor : attempts + 1 >= maxAttempts))
        {
            // One attempt whose end nobody knows is enough, however the others ended.
            var isUnknown = !compensating && (!isRefused || MayHaveHappenedBefore());
            return new StepOutcome.Failed(error)
            {
                MayHaveHappened = isUnknown && step.Compensation is not null,
                IsPutOff = compensating
                    ? failed is { IsUncallable: true }
                    : isUnknown && step.Compensation is null && FlowRules.IsAtPivot(saga),
            };
        }

        var due = isHeldBack ? now : After(now, BackoffAfter(attempts + 1));
        if (isByTime)
            due = Earliest(Latest(due, now + ((now - since) / 50)), After(since, settings.CompensateFor));
        if (cause is HttpRetryException asked)
            due = Latest(due, Earliest(asked.RetryAt(now), now + s_longestWait));
        return new StepOutcome.Retry(error, due.ToUnixTimeMilliseconds()) { IsRefused = isRefused };
    }

    /// <summary>When to ask a breaker again that was open.</summary>
    public DateTimeOffset DueAfter(BreakerOpenException open, DateTimeOffset now) => Latest(open.RetryAt, After(now, BackoffAfter(1)));

    /// <summary>
    /// Whether it is sure that nothing was done: the request never went out, or was turned away. It is not after 408, which a proxy may say
    /// that has waited for the service, nor after 409, which a service says while it is at work on an earlier call.
    /// </summary>
    private static bool IsRefused(Exception cause) => cause is SecretUnavailableException or HttpRequestException
    {
        StatusCode: >= HttpStatusCode.BadRequest and < HttpStatusCode.InternalServerError
            and not (HttpStatusCode.RequestTimeout or HttpStatusCode.Conflict),
    }
    or HttpRequestException
    {
        HttpRequestError: HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError
            or HttpRequestError.SecureConnectionError or HttpRequestError.ProxyTunnelError,
    };

    /// <summary>Libraries often name the cause only in an inner exception. Steps in JSON word their own messages.</summary>
    private string MessageOf(Exception cause) =>
        definition.Json.IsEmpty && cause is not SagaStepFailedException
        && cause.GetBaseException() is var root && !TextOf(cause).Contains(TextOf(root), StringComparison.Ordinal)
            ? $"{TextOf(cause)} ({root.GetType().Name}: {root.Message})"
            : TextOf(cause);

    /// <summary>An application's exception may override its message with null.</summary>
    private static string TextOf(Exception cause) => cause.Message ?? cause.GetType().Name;

    /// <summary>The end of a wait; the last time that there is where that is later.</summary>
    private static DateTimeOffset After(DateTimeOffset from, TimeSpan wait) =>
        wait < DateTimeOffset.MaxValue - from ? from + wait : DateTimeOffset.MaxValue;

    private static DateTimeOffset Latest(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    private static DateTimeOffset Earliest(DateTimeOffset one, DateTimeOffset other) => one < other ? one : other;

    /// <summary>How many attempts at the same were made before this one, and when the first one failed.</summary>
    private (int Attempts, DateTimeOffset Since) Earlier(DateTimeOffset now)
    {
        var (attempts, first) = (0, saga.History.Count);
        for (var at = first - 1; at >= 0 && !(IsOwn(saga.History[at]) && saga.History[at].Outcome is "resumed" or "overtaken"); at--)
        {
            if (IsOwn(saga.History[at]) && saga.History[at] is { Outcome: "retry" or "refused", Error: not NotWaitedFor })
                (attempts, first) = (attempts + 1, at);
        }

        return (attempts, attempts == 0 ? now : DateTimeOffset.FromUnixTimeMilliseconds(saga.History[first].AtUnixMs));
    }

    private bool IsOwn(SagaHistoryEntry entry) => entry.Step == saga.Step && entry.Compensating == compensating;

    /// <summary>The history has an attempt whose end is not known. A pivot is stuck only after such a one.</summary>
    public bool MayHaveHappenedBefore() =>
        saga.History.Any(entry => IsOwn(entry) && (entry.Outcome == "retry" || (entry.Outcome == "stuck" && FlowRules.IsAtPivot(saga))));

    private TimeSpan BackoffAfter(int attempt)
    {
        var (min, max) = step.Retries?.Backoff ?? definition.Backoff ?? (settings.BackoffMin, settings.BackoffMax);
        min = min == TimeSpan.Zero ? TimeSpan.FromMilliseconds(1) : min; // Twice nothing would stay nothing.
        var wait = new Backoff(min, max).After(attempt);

        // A hash spreads sagas as well as chance does, and a seeded run stays the same.
        var chance = StableId.Of(Encoding.UTF8.GetBytes($"{saga.Attempt}/{saga.Id}/{saga.Step}")) % 1009 / 1009.0;
        return wait - (wait * (chance * (step.Retries?.Jitter ?? definition.Jitter)));
    }

    public SagaStepContext Context(SagaStepReport? report = null) => LostOutputs.Guard(StoredContext(report));

    private SagaStepContext StoredContext(SagaStepReport? report) => ContextOf(saga, compensating) with
    {
        IdempotencyKey = calls.KeyPrefix + SagaRules.IdempotencyKey(saga.Id, saga.Step, compensating),
        Space = calls.Space,
        Definition = definition,
        Report = report,
        IsRepeated = IsInDoubt,
        IsTakenOver = isRepeated,
        Trace = report?.Span is { } span ? TraceContext.Parse(span.Id, span.TraceStateString) : saga.Trace,
    };

    /// <summary>An action sees no output of the steps beside it, so that each attempt makes the same call.</summary>
    public static SagaStepContext ContextOf(SagaState saga, bool compensating) => new(
        saga.Id,
        saga.Steps[saga.Step],
        saga.Attempt,
        SagaRules.IdempotencyKey(saga.Id, saga.Step, compensating),
        Encoding.UTF8.GetString(SagaJson.Readable(saga.Input).Span),
        SagaJson.Outputs(saga, compensating ? int.MaxValue : FlowRules.StageOf(saga, saga.Step))
            .ToDictionary(output => output.Step, output => Encoding.UTF8.GetString(SagaJson.Readable(output.Json).Span)))
    {
        Saga = saga,
        Baseline = saga.Baseline,
    };
}
