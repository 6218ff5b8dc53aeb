using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Items;
using Grpc.Core;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Commits;

/// <summary>
/// Tries the events of a turn's commits on their aggregates. An orchestrator may not read a stream, so the worker does that before it
/// sends the turn. A rejected commit gets an input that the cluster refuses. The history then has the failure, and no replay tries again.
/// </summary>
internal static class CommitChecks
{
    private const int MaxMessageLength = 2000;

    /// <summary>The <see cref="AppendGuard"/> applies only if the instance began with it.</summary>
    /// <exception cref="RpcException">A stream cannot be read now. The turn must run again.</exception>
    public static async Task RunAsync(RunningTurn turn, P.OrchestratorResponse response, ClusterCalls calls, CancellationToken cancellation)
    {
        AppendGuard.BeginWork(turn.Defaults.Guards);
        foreach (var (action, input) in turn.Steps.In<CommitInput>(response))
        {
            if (await ProblemOfAsync(input.Commit, HeadersOf(action), calls, cancellation).ConfigureAwait(false) is { } problem)
            {
                action.Input = InputThatFails(problem);
            }
        }
    }

    /// <summary>The headers that the cluster will add to a commit's events.</summary>
    public static AddedHeaders? HeadersOf(P.ScheduleTaskAction commit) =>
        HeaderTags.Read(commit.Tags) is { } tagged ? new(tagged, passOn: []) : null;

    /// <summary>An input for which the cluster records a failure with this message.</summary>
    public static string InputThatFails(string problem) =>
        JsonSerializer.Serialize(new { refusal = problem[..Math.Min(problem.Length, MaxMessageLength)] });

    /// <returns>Null if the commit may be sent.</returns>
    /// <exception cref="RpcException">A stream cannot be read now.</exception>
    public static async Task<string?> ProblemOfAsync(
        AtomicCommit commit, AddedHeaders? headers, ClusterCalls calls, CancellationToken cancellation)
    {
        try
        {
            commit.RequireChecked(calls);
        }
        catch (Exception refused) when (refused is InvalidOperationException or JsonException)
        {
            return refused.Message;
        }

        return await ProblemOfEventsAsync(commit, headers, calls, cancellation).ConfigureAwait(false);
    }

    private static async Task<string?> ProblemOfEventsAsync(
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
