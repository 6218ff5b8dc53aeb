using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Http;
using ActorCluster.Sagas;
using ActorCluster.Server.Terminal;
using ActorCluster.Timelines;

namespace ActorCluster.Server.Cli.Workflows;

/// <summary><c>actorcluster workflow steps</c>: an instance's steps as its code has them.</summary>
internal static class WorkflowStepsCommand
{
    private const int MaxValueShown = 200;

    public static Command Create() => new Command("steps", "Lists an instance's steps with their outcomes") { WorkflowCommand.Id }.Printing(
        async (client, parsed, cancellation) =>
        {
            var path = $"{WorkflowCommand.PathOf(parsed)}/steps?";
            var steps = await client.ListAsync(path, "steps", cancellation).ToListAsync(cancellation);
            return new Printout(new { steps }, () => Tables.Print(
                ["time", "kind", "step", "outcome", "attempts", "details"],
                steps.Select(each => each.Deserialize<StepReply>(HttpReplies.Json)!).Where(step => step.Kind != "own"),
                step => CellsOf(step).Select(PlainText.OneLine),
                wrapsLast: true));
        });

    private static string[] CellsOf(StepReply step)
    {
        var details = Excerpts.Join(
            step.Operator is null ? null : $"by {step.Operator}",
            step.Reason is null ? null : $"\"{step.Reason}\"",
            string.Join(", ", step.Events.Concat(step.Targets)),
            SagaText.Short(step.Error ?? step.Result ?? step.Input ?? "", MaxValueShown),
            step.DueAt is { } due ? $"due {due:u}" : null);
        return [$"{step.StartedAt:u}", step.Kind, step.Name, step.Outcome, $"{step.Attempts}", details ?? ""];
    }
}
