using System.Text;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Sagas.Children;
using ActorCluster.Telemetry;

namespace ActorCluster.Sagas.Starting;

/// <summary>
/// Starts sagas. What can be known to be wrong is refused before the first step, and the same id with an input that means the same is the
/// same saga, however that is written and whatever its definition says now.
/// </summary>
internal sealed class SagaStarter(IReplica replica, SagaRegistry registry, TimeProvider time)
{
    /// <summary>Starts one, and tells of it where its definition names a topic.</summary>
    public async Task<Answer> StartAsync(
        string id, SagaDefinition definition, string input, DateTimeOffset? startAt, CancellationToken cancellationToken)
    {
        using var span = SagaSpans.BeginStart(id, definition);
        var answer = await StartOnceAsync(id, definition, input, startAt?.ToUnixTimeMilliseconds(), cancellationToken);
        if (answer.Failure is { } failure)
            span.Fail(failure.Code.ToString(), failure.Message);
        return answer;
    }

    /// <summary>Repeats the start of a saga without its definition; null if there is no such saga.</summary>
    public async Task<Answer?> AgainAsync(string id, string definition, string input, CancellationToken cancellationToken)
    {
        try
        {
            return await AgainAsync(new StartSaga(id, definition, default, Encoding.UTF8.GetBytes(input), []), cancellationToken);
        }
        catch (ReadUnavailableException cause)
        {
            var why = $"this node lacks that definition, and cannot tell whether the saga exists: {cause.Message}";
            return Failures.Of(Failure.Types.Code.Unavailable, why);
        }
    }

    /// <summary>Executes operations, of which some start sagas, as one command.</summary>
    /// <param name="verbatim">The starts whose steps and plan stay as they are, with their definitions if this node has them.</param>
    public async Task<Answer> ExecuteAsync(
        IReadOnlyList<Operation> operations,
        CancellationToken cancellationToken,
        IReadOnlyDictionary<Wire.StartSaga, SagaDefinition?>? verbatim = null)
    {
        var command = new StartCommand(operations);
        for (var i = 0; i < operations.Count; i++)
        {
            if (operations[i].StartSaga is not { } wire)
            {
                continue;
            }

            var asked = SagasTranslation.ToCore(wire);
            SagaDefinition? known = null;
            var isVerbatim = verbatim?.TryGetValue(wire, out known) == true;
            var (definition, refusal) = isVerbatim ? (known, null) : DefinitionOf(asked);
            var (start, invalid) = Complete(asked, definition);
            refusal ??= invalid;
            if (isVerbatim || refusal is null)
            {
                command.SetNew(i, isVerbatim ? asked with { Baseline = start.Baseline } : start, definition?.Topic);
            }
            else if (await AsStartedAsync(start, cancellationToken) is { } started)
            {
                command.SetRepeated(i, started);
            }
            else
            {
                return refusal;
            }
        }

        return await SubmitAsync(command, cancellationToken);
    }

    private async Task<Answer> SubmitAsync(StartCommand command, CancellationToken cancellationToken)
    {
        while (true)
        {
            var answer = await replica.ExecuteAsync(command.Encode(time.GetUtcNow()), cancellationToken);
            var isChanged = answer.Failure?.Code == Failure.Types.Code.TooLarge && command.TryShorten();
            foreach (var (at, start) in answer.Failure?.Code == Failure.Types.Code.Conflict ? command.NewStarts : [])
            {
                if (await AsStartedAsync(start, cancellationToken) is { } started)
                {
                    command.SetRepeated(at, started);
                    isChanged = true;
                }
            }

            if (!isChanged)
            {
                return command.Trim(answer);
            }
        }
    }

    private async Task<Answer> StartOnceAsync(
        string id, SagaDefinition definition, string input, long? startAtUnixMs, CancellationToken cancellationToken)
    {
        var (start, problem) = PrepareRoot(id, definition, Encoding.UTF8.GetBytes(input), startAtUnixMs);
        if (problem is not null)
            return await AgainAsync(start, cancellationToken) ?? Failures.Invalid(problem);
        if (definition.Topic is { } topic)
        {
            // Told of once, however often it is started: with the entry that finds it new, and with no other.
            var command = CommandBytes.Of(time.GetUtcNow(), SagaCommands.StartNew(start, topic));
            var first = await replica.ExecuteAsync(command, cancellationToken);
            if (first.Failure?.Code != Failure.Types.Code.Conflict)
                return first;
        }

        var answer = await replica.ExecuteAsync(SagaCommands.Start(time.GetUtcNow(), start), cancellationToken);
        return answer.Failure?.Code == Failure.Types.Code.Conflict ? await AgainAsync(start, cancellationToken) ?? answer : answer;
    }

    private (StartSaga Start, string? Problem) PrepareRoot(
        string id, SagaDefinition definition, ReadOnlyMemory<byte> input, long? startAt)
    {
        var origin = startAt is > 0 and { } at ? new SagaPlan { StartAtUnixMs = at } : null;
        var (start, problem) = Prepare(id, definition, input, origin);
        problem ??= ChildOutputCheck.Problem(definition) is { } mistyped ? $"saga '{id}' cannot be started: {mistyped}" : null;
        return problem is null && registry.MissingChildOf(definition) is { } missing
            ? (start, $"saga '{id}' cannot be started: this node has no definition '{missing}' for its child saga")
            : (start, problem);
    }

    /// <summary>The start of a saga, and why it is refused, if it is. The origin has its parent or its time to start.</summary>
    public static (StartSaga Start, string? Problem) Prepare(
        string id, SagaDefinition definition, ReadOnlyMemory<byte> input, SagaPlan? origin, SagaState? parent = null)
    {
        if (!SagaJson.IsJson(input))
        {
            return (new StartSaga(id, definition.Name, definition.Json, input, [.. definition.Steps.Select(step => step.Name)]),
                $"the input of saga '{id}' is not JSON, or is nested too deeply");
        }

        input = SagaJson.Readable(input);
        var text = Encoding.UTF8.GetString(input.Span);
        (definition, var problem) = definition.For(text);
        problem ??= id is "." or ".." ? "in a URL its id would be a folder" : definition.ProblemWith(text);
        var steps = definition.Steps.Select(step => step.Name);
        var rights = SagaRights.OfNew(definition, parent);
        problem ??= rights.IsLimited && parent is { Baseline.IsEmpty: true } ? "runAs needs a parent that has recorded its starter" : null;
        var start = new StartSaga(id, definition.Name, definition.Json, input, [.. steps]) { Trace = Traces.Current };
        try
        {
            var context = new SagaStepContext(id, "", 1, "", text, new Dictionary<string, string>()) { Definition = definition };
            var needsBaseline = SagaBaseline.IsNeededBy(definition) || rights.IsLimited;
            var baseline = needsBaseline ? SagaBaseline.Of(definition, context, rights) : default;
            start = start with { Baseline = baseline, Plan = definition.PlanFor(context with { Baseline = baseline }, origin) };
        }
        catch (SagaStepFailedException cause)
        {
            problem ??= cause.Message;
        }

        return (start, problem is null ? null : $"saga '{id}' cannot be started by definition '{definition.Name}': {problem}");
    }

    private (SagaDefinition? Definition, Answer? Refusal) DefinitionOf(StartSaga asked) => asked.DefinitionJson.IsEmpty
        ? registry.ForNew(asked.Definition, asked.Plan is { Version: not 0 } plan ? plan.Version : null)
        : registry.ForNew(asked.Id, asked.DefinitionJson);

    /// <summary>The start of a saga with what its definition says of it, and why that refuses it, if it does.</summary>
    private (StartSaga Start, Answer? Refusal) Complete(StartSaga asked, SagaDefinition? definition)
    {
        if (asked.Input.IsEmpty)
            asked = asked with { Input = "{}"u8.ToArray() };
        if (definition is null)
            return (asked, null);
        var (start, problem) = PrepareRoot(asked.Id, definition, asked.Input, asked.Plan?.StartAtUnixMs);
        if (asked.Definition.Length > 0 && asked.Definition != definition.Name)
            problem = $"saga '{asked.Id}': its definition is '{definition.Name}', and not '{asked.Definition}'";
        else if (asked.Steps.Count > 0 && !asked.Steps.SequenceEqual(start.Steps))
            problem = $"saga '{asked.Id}': the steps of definition '{definition.Name}' are {string.Join(", ", start.Steps)}";
        return (start with { MustBeNew = asked.MustBeNew, Trace = asked.Trace ?? start.Trace }, problem is null ? null : Failures.Invalid(problem));
    }

    private async Task<Answer?> AgainAsync(StartSaga start, CancellationToken cancellationToken) =>
        await AsStartedAsync(start, cancellationToken) is { } started
            ? await replica.ExecuteAsync(SagaCommands.Start(time.GetUtcNow(), started), cancellationToken)
            : null;

    /// <summary>The start as it was, where it means the same; null where there is no such saga.</summary>
    private async Task<StartSaga?> AsStartedAsync(StartSaga start, CancellationToken cancellationToken)
    {
        var answer = await replica.ReadAsync(new SagaQuery(start.Id), Consistency.Linearizable, cancellationToken);
        return answer.Result is SagaQueryResult { Saga: var saga }
            && saga.Definition == start.Definition && SagaJson.MeanTheSame(saga.Input, start.Input)
                ? start with
                {
                    DefinitionJson = saga.DefinitionJson,
                    Input = saga.Input,
                    Steps = saga.Steps,
                    Baseline = saga.Baseline,
                    Plan = saga.Flow is { } flow ? flow.Plan with { Parent = null } : null,
                }
                : null;
    }
}
