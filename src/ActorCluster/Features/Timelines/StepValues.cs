using System.Text.Json;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Steps;

namespace ActorCluster.Timelines;

/// <summary>A step's values as the workflow's code sees them, without the wrappers of the SDK and of the cluster.</summary>
internal static class StepValues
{
    /// <summary>The .NET SDK sends an activity's input as the only item of an array.</summary>
    public static string? InputOf(CodeStep step) => step switch
    {
        { Kind: StepKind.Commit or StepKind.Wait } => null,
        { Call.Name: WorkflowNames.Stuck } => Unwrapped(Unwrapped(step.Call.Data), "reason"),
        { Kind: StepKind.Activity } => Unwrapped(step.Call.Data),
        _ => step.Call.Data,
    };

    /// <summary>A commit without a result of its own has the offsets of its events instead.</summary>
    public static string? ResultOf(CodeStep step) => step switch
    {
        { Kind: StepKind.Operator } => null,
        { Kind: StepKind.Commit } when !HasOwnResult(step) => null,
        { Kind: StepKind.Wait } when step.OutcomeIn(hasEnded: false) != StepOutcome.Completed => null,
        { Kind: StepKind.Wait } => Unwrapped(step.Last.Result?.Data, "met"),
        _ => step.Last.Result?.Data,
    };

    public static bool HasOwnResult(CodeStep commit) => commit.Call.Tags?.ContainsKey(WorkflowTags.CommitResult) == true;

    /// <summary>A refusal's message begins with the class of its exception.</summary>
    public static string? ErrorOf(WorkflowEvent? result) => result?.Failure switch
    {
        null => null,
        { Type: Client.ErrorCodes.Refused } refusal => refusal.Message,
        var failure => $"{failure.Type}: {failure.Message}",
    };

    /// <summary>The only item of an array, or a field of an object. Any other text stays as it is, and JSON's null is none.</summary>
    private static string? Unwrapped(string? text, string? field = null)
    {
        try
        {
            var json = JsonElement.Parse(text ?? "null");
            var inner = json.ValueKind switch
            {
                JsonValueKind.Array when field is null && json.GetArrayLength() == 1 => json[0],
                JsonValueKind.Object when field is not null && json.TryGetProperty(field, out var value) => value,
                _ => json,
            };
            return inner.ValueKind == JsonValueKind.Null ? null : inner.GetRawText();
        }
        catch (JsonException)
        {
            return text;
        }
    }
}
