using System.Text;
using System.Text.Json.Nodes;
using ActorCluster.Core.Sagas;
using ActorCluster.Sagas.Definitions;
using ActorCluster.Sagas.Running;

namespace ActorCluster.Sagas;

/// <summary>What a person changes in a saga that has not ended: the URL of one call, the input, or both.</summary>
internal sealed record SagaMend
{
    /// <summary>The step whose call gets <see cref="Url"/>.</summary>
    public string? Step { get; init; }

    /// <summary>The new URL of the step's action; of its compensation if the saga is being undone. It can have placeholders.</summary>
    public string? Url { get; init; }

    /// <summary>The whole new input, JSON.</summary>
    public string? Input { get; init; }

    /// <summary>The change to a saga; null if the saga has it already.</summary>
    /// <exception cref="FormatException">The saga could not go on with it.</exception>
    internal StepOutcome.Mended? ChangeOf(SagaState saga, SagaRegistry registry)
    {
        if ((Url is null) != (Step is null) || (Url ?? Input) is null)
        {
            throw new FormatException("give a step with its URL, an input, or both");
        }

        ReadOnlyMemory<byte> input = Input is null ? saga.Input : Encoding.UTF8.GetBytes(Input);
        input = SagaJson.IsJson(input)
            ? SagaJson.Readable(input)
            : throw new FormatException("the input is not JSON, or is nested too deeply");
        var json = Url is null ? saga.DefinitionJson : WithUrl(saga);
        var (isSameInput, isSameUrl) = (SagaJson.MeanTheSame(input, saga.Input), SagaJson.MeanTheSame(json, saga.DefinitionJson));
        if (isSameInput && isSameUrl)
        {
            return null;
        }

        var (definition, problem) = registry.For(saga with { DefinitionJson = json, Input = input });
        problem ??= definition!.ProblemWith(null) ?? definition.ProblemWith(Encoding.UTF8.GetString(input.Span))
            ?? LateKeyProblem(saga with { Input = input }, definition);
        var url = $"URL {SagaText.WithoutLogin(Url ?? "")}{(FlowRules.IsBeingUndone(saga) ? " for the compensation" : "")}";
        var note = isSameUrl ? "new input" : SagaText.Short($"new {(isSameInput ? "" : "input and ")}{url}", SagaAttempt.MaxErrorText);
        return problem is null ? new(note, isSameInput ? default : input, isSameUrl ? default : json) : throw new FormatException(problem);
    }

    /// <summary>The keys of events are fixed at the start. A step that needs a later one would undo the saga.</summary>
    private static string? LateKeyProblem(SagaState saga, SagaDefinition definition)
    {
        var keyless = FlowRules.IsBeingUndone(saga) ? null : saga.Flow?.Plan.Subscriptions.FirstOrDefault(each =>
            each.Key == SagaDefinition.NoEventKey && each.Step >= saga.Step
            && definition.EventKeyOf(each.Step, SagaAttempt.ContextOf(saga, false) with { Definition = definition }) != each.Key);
        return keyless is null ? null : $"it was started without a key for the event of step '{saga.Steps[keyless.Step]}'";
    }

    private byte[] WithUrl(SagaState saga)
    {
        if (saga.DefinitionJson.IsEmpty)
        {
            throw new FormatException("its steps are written in C# and have no URL");
        }

        var root = JsonNode.Parse(SagaText.Mend(saga.DefinitionJson).Span)!;
        var steps = root["steps"]!.AsArray().SelectMany(step => step!["parallel"]?.AsArray().ToArray() ?? [step]);
        var step = steps.FirstOrDefault(each => (string?)each!["name"] == Step)
            ?? steps.FirstOrDefault(each => SagaLoops.IsLoopOf(each!, Step!))
            ?? throw new FormatException($"it has no step '{Step}'; there are {string.Join(", ", saga.Steps)}");
        var direction = FlowRules.IsBeingUndone(saga) ? "compensation" : "action";
        var url = step[direction]?["url"] ?? throw new FormatException($"the {direction} of step '{Step}' is no HTTP call");
        var wasMended = saga.History.Any(entry =>
            entry is { Outcome: "mended", Error: not SagaInterventions.LateSkip } && saga.Steps[entry.Step] == Step);
        if (wasMended && (string?)url != Url && (string?)step["action"]?["url"] == Url)
        {
            throw new FormatException(
                $"the action of step '{Step}' was given this URL, and now the saga is being undone. "
                + "If its compensation is to have the same URL, end the URL with #");
        }

        url.Parent!["url"] = Url;
        return Encoding.UTF8.GetBytes(root.ToJsonString());
    }
}
