using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client.Values.Serialization;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Worker;

namespace ActorCluster.Workflows.Replay;

/// <summary>
/// Tests a change of workflow code before it is deployed, by running the code against exported histories. It needs no cluster. Only
/// orchestrators run: no activity, entity, commit or child workflow does.
/// </summary>
/// <example><code>await WorkflowReplay.VerifyAsync("orders.jsonl", tasks => tasks.AddOrchestrator&lt;Order&gt;());</code></example>
public static class WorkflowReplay
{
    /// <summary>Replays the histories in a file from <c>actorcluster workflow export</c>.</summary>
    /// <param name="path">The file, with one history on each line.</param>
    /// <param name="tasks">Registers the orchestrators, as for <c>AddWorkflows</c>.</param>
    /// <param name="options">The application's JSON and worker options, if it has changed them.</param>
    /// <param name="cancellation">Ends the replay.</param>
    /// <returns>How many histories were replayed. Instances that have had no turn yet do not count.</returns>
    /// <exception cref="WorkflowReplayException">The code does not match some of the histories, or there was none to replay.</exception>
    /// <exception cref="FormatException">A line is not an exported history.</exception>
    public static Task<int> VerifyAsync(
        string path, Action<DurableTaskRegistry> tasks, WorkflowReplayOptions? options = null, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        return VerifyAsync(ReadAsync(path, cancellation), tasks, options, cancellation);
    }

    /// <summary>Replays one history.</summary>
    /// <inheritdoc cref="VerifyAsync(string, Action{DurableTaskRegistry}, WorkflowReplayOptions, CancellationToken)"/>
    public static Task<int> VerifyAsync(
        ExportedHistory history,
        Action<DurableTaskRegistry> tasks,
        WorkflowReplayOptions? options = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(history);
        return VerifyAsync(new[] { history }.ToAsyncEnumerable(), tasks, options, cancellation);
    }

    /// <summary>Replays histories, such as those of <see cref="HistoryExports.ExportWorkflowHistoriesAsync"/>.</summary>
    /// <inheritdoc cref="VerifyAsync(string, Action{DurableTaskRegistry}, WorkflowReplayOptions, CancellationToken)"/>
    public static async Task<int> VerifyAsync(
        IAsyncEnumerable<ExportedHistory> histories,
        Action<DurableTaskRegistry> tasks,
        WorkflowReplayOptions? options = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(histories);
        ArgumentNullException.ThrowIfNull(tasks);
        var worker = new ReplayWorker(tasks, options ?? new(), ValueSerializer.For(options?.Json));
        await using var stopping = worker.ConfigureAwait(false);
        await worker.StartAsync(cancellation).ConfigureAwait(false);
        List<ReplayMismatch> mismatches = [];
        var count = 0;
        await foreach (var history in histories.WithCancellation(cancellation).ConfigureAwait(false))
        {
            var replay = new HistoryReplay(history);
            if (!replay.HasTurns)
            {
                continue;
            }

            count++;
            if (await worker.FindMismatchAsync(replay, cancellation).ConfigureAwait(false) is { } reason)
            {
                mismatches.Add(new(history.InstanceId, replay.Workflow, reason));
            }
        }

        return count > 0 && mismatches.Count == 0 ? count : throw new WorkflowReplayException(mismatches, count);
    }

    private static async IAsyncEnumerable<ExportedHistory> ReadAsync(string path, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var line in File.ReadLinesAsync(path, cancellation).ConfigureAwait(false))
        {
            if (!string.IsNullOrWhiteSpace(line))
            {
                yield return ExportedHistory.Parse(line);
            }
        }
    }
}

/// <summary>What a replay must share with the application's worker.</summary>
public sealed class WorkflowReplayOptions
{
    /// <summary>The application's JSON options for the cluster; null for the defaults.</summary>
    public JsonSerializerOptions? Json { get; set; }

    /// <summary>
    /// Configures the worker, like the result of <c>AddWorkflows</c>: its versioning, and through its <c>Services</c> a
    /// <see cref="DataConverter"/> or the dependencies of orchestrators.
    /// </summary>
    public Action<IDurableTaskWorkerBuilder>? ConfigureWorker { get; set; }
}
