using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Items;
using Grpc.Core;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Commits;

/// <summary>
/// Checks a turn's commits before the worker sends the turn. A rejected commit gets an input that the cluster refuses. The history then has
/// the failure, and no replay checks again.
/// </summary>
internal static class CommitChecks
{
    private const int MaxMessageLength = 2000;

    /// <exception cref="RpcException">The cluster cannot be asked now. The turn must run again.</exception>
    public static async Task RunAsync(RunningTurn turn, P.OrchestratorResponse response, ClusterCalls calls, CancellationToken cancellation)
    {
        EarlierDefaults.OfFlow = turn.Earlier;
        foreach (var (action, input) in turn.Steps.In<CommitInput>(response))
        {
            if (await ProblemOfAsync(input.Commit, calls, cancellation).ConfigureAwait(false) is { } problem)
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
    /// <exception cref="RpcException">The cluster cannot be asked now.</exception>
    public static async Task<string?> ProblemOfAsync(AtomicCommit commit, ClusterCalls calls, CancellationToken cancellation)
    {
        try
        {
            commit.RequireChecked(calls);
            await commit.VerifyAsync(calls, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (ActorClusterException outage) when (outage.Code is not (ErrorCodes.Invalid or ErrorCodes.Conflict or ErrorCodes.NotFound))
        {
            throw new RpcException(new(StatusCode.Unavailable, $"a commit's space cannot be confirmed: {outage.Message}", outage));
        }
        catch (Exception refused) when (refused is ActorClusterException or JsonException
            or (InvalidOperationException and not ObjectDisposedException))
        {
            return refused.Message;
        }
    }
}
