using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using Grpc.Core;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Tries the events of a turn's commits on their aggregates. An orchestrator may not read a stream, so the worker does that before it
/// sends the turn. A rejected commit gets an input that the cluster refuses. The history then has the failure, and no replay tries again.
/// </summary>
internal static class CommitChecks
{
    /// <summary>Marks the action of a commit that has checks, so that they cannot be left out silently.</summary>
    public const string Tag = "actorcluster.unchecked";

    private const int MaxMessageLength = 2000;

    /// <summary>Compares keys by reference. The SDK passes no object from a call to its action, only the input's string.</summary>
    private static readonly ConditionalWeakTable<string, AtomicCommit> ByInput = [];

    public static TaskOptions? OptionsFor(AtomicCommit commit) =>
        commit.HasChecks ? new TaskOptions(null, new Dictionary<string, string> { [Tag] = "" }) : null;

    /// <summary>Remembers the commit, if any, from which the converter has made an activity's input.</summary>
    public static void Note(object? value, string? input)
    {
        if (input is not null && value is object[] and [CommitInput { Commit: { HasChecks: true } commit }])
        {
            ByInput.AddOrUpdate(input, commit);
        }
    }

    /// <exception cref="RpcException">A stream cannot be read now. The turn must run again.</exception>
    /// <exception cref="InvalidOperationException">The input of a marked action is not the converter's string.</exception>
    public static async Task RunAsync(P.OrchestratorResponse? response, ClusterCalls calls, CancellationToken cancellation)
    {
        foreach (var action in response?.Actions ?? [])
        {
            if (action.ScheduleTask is not { } activity || !activity.Tags.ContainsKey(Tag))
            {
                continue;
            }

            if (!ByInput.TryGetValue(activity.Input ?? "", out var commit))
            {
                throw new InvalidOperationException(
                    $"the commit cannot be checked: an interceptor or a converter has replaced the input of '{activity.Name}'");
            }

            var headers = HeaderTags.Read(activity.Tags) is { } tagged ? new AddedHeaders(tagged, passOn: []) : null;
            if (await ProblemOfAsync(commit, headers, calls, cancellation).ConfigureAwait(false) is { } problem)
            {
                activity.Input = JsonSerializer.Serialize(new { refusal = problem[..Math.Min(problem.Length, MaxMessageLength)] });
            }

            activity.Tags.Remove(Tag);
        }
    }

    private static async Task<string?> ProblemOfAsync(
        AtomicCommit commit, AddedHeaders? headers, ClusterCalls calls, CancellationToken cancellation)
    {
        try
        {
            await commit.VerifyAsync(calls, headers, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (ActorClusterException denied) when (denied.Code == ErrorCodes.PermissionDenied)
        {
            return null; // The worker's user may append to streams that only another program may load.
        }
        catch (ActorClusterException outage) when (outage.Code is not (ErrorCodes.Invalid or ErrorCodes.Conflict or ErrorCodes.NotFound))
        {
            throw new RpcException(new(StatusCode.Unavailable, $"a commit's stream cannot be read: {outage.Message}", outage));
        }
        catch (Exception cause) when (cause is not (OperationCanceledException or ObjectDisposedException or OutOfMemoryException))
        {
            // An Apply throws all kinds.
            return $"the stream could not be loaded after this commit: {cause.GetType().Name}: {cause.Message}";
        }
    }
}
