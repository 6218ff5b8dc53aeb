using System.Globalization;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Steps;

/// <summary>
/// The steps that one turn's code has called, replayed ones too. The SDK does not tell a caller which action it makes, but it copies a
/// call's tags to that action. So a tag carries each step's number to the response, where <see cref="Bind"/> removes it.
/// </summary>
internal sealed class TurnSteps
{
    private const string NumberTag = "actorcluster.step";

    private readonly List<Step> _called = [];
    private readonly Dictionary<int, Step> _byAction = [];

    /// <summary>Returns the options with the step's number.</summary>
    public TaskOptions Add(Step step, TaskOptions? options)
    {
        var number = _called.Count.ToString(CultureInfo.InvariantCulture);
        _called.Add(step);
        return (options ?? new()).WithTag(NumberTag, number);
    }

    /// <summary>Replaces the number in an action's tags with the step's scope. An action that is sent again has no number.</summary>
    public void Bind(P.OrchestratorAction action)
    {
        if ((action.ScheduleTask?.Tags ?? action.CreateSubOrchestration?.Tags) is not { } tags || !tags.Remove(NumberTag, out var number))
        {
            return;
        }

        var step = _called[int.Parse(number, CultureInfo.InvariantCulture)];
        _byAction[action.Id] = step;
        if (step.ScopeTag is var (name, path))
        {
            tags[name] = path;
        }
    }

    /// <summary>The activities of a response whose steps have an input of this kind.</summary>
    public IEnumerable<(P.ScheduleTaskAction Action, T Input)> In<T>(P.OrchestratorResponse response)
    {
        foreach (var action in response.Actions)
        {
            if (action.ScheduleTask is { } activity && _byAction.GetValueOrDefault(action.Id)?.Input.Value is T input)
            {
                yield return (activity, input);
            }
        }
    }
}
