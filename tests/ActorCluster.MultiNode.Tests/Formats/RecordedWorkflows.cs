using Microsoft.DurableTask;
using Microsoft.DurableTask.Entities;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The code of the recorded instances. It must keep matching their histories. The script record-platform uses it too.</summary>
internal static class RecordedWorkflows
{
    private static readonly EntityInstanceId Counter = new("counter", "c");

    /// <param name="tasks">The worker's registry.</param>
    /// <param name="isRecording">Whether the activity "hang" never ends, "break" throws, and "absent" has no worker.</param>
    /// <param name="isChanged">Whether the instance with this ID gets code that does not match its history.</param>
    public static void AddTo(DurableTaskRegistry tasks, bool isRecording, Func<string, bool> isChanged)
    {
        tasks.AddOrchestratorFunc<string, string>("flow", (context, step) =>
            isChanged(context.InstanceId) ? context.CallActivityAsync<string>("other") : RunAsync(context, step));
        tasks.AddActivityFunc("first", _ => "a");
        tasks.AddActivityFunc("hang", _ => isRecording ? new TaskCompletionSource<string>().Task : Task.FromResult("b"));
        tasks.AddActivityFunc<string>("break", _ => isRecording ? throw new IOException("broken") : Task.FromResult("b"));
        tasks.AddEntity("counter", _ => new CounterEntity());
        if (!isRecording)
        {
            tasks.AddActivityFunc("absent", _ => "b");
        }
    }

    private static async Task<string> RunAsync(TaskOrchestrationContext context, string step)
    {
        var first = await context.CallActivityAsync<string>("first");
        return first + step switch
        {
            "done" => "b",
            "event" or "blocked" => await context.WaitForExternalEvent<string>("go"),
            "timer" => await context.WaitForExternalEvent<string>("go", TimeSpan.FromDays(36_500)),
            "parent" => await context.CallSubOrchestratorAsync<string>(
                "flow", "event", new SubOrchestrationOptions { InstanceId = $"{context.InstanceId}-child" }),
            "stuck" => await context.CallActivityAsync<string>("actorcluster.stuck", new { reason = "why" }),
            "count" => $"{await context.Entities.CallEntityAsync<int>(Counter, "add")}",
            _ => await context.CallActivityAsync<string>(step),
        };
    }

    private sealed class CounterEntity : TaskEntity<int>
    {
        public int Add() => ++State;
    }
}
