using System.Runtime.CompilerServices;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using Grpc.Core;
using Microsoft.DurableTask;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Commits;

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
        if (input is not null && value is object[] and [CommitInput { Commit: var commit }])
        {
            ByInput.AddOrUpdate(input, commit);
        }
    }

    /// <param name="response">The turn.</param>
    /// <param name="isGuarded">Whether the <see cref="AppendGuard"/> applies. An instance keeps the defaults that it began with.</param>
    /// <param name="calls">The client of the instance's space.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="RpcException">A stream cannot be read now. The turn must run again.</exception>
    /// <exception cref="InvalidOperationException">The input of a marked action is not the converter's string.</exception>
    public static async Task RunAsync(P.OrchestratorResponse response, bool isGuarded, ClusterCalls calls, CancellationToken cancellation)
    {
        foreach (var activity in response.Actions.Select(action => action.ScheduleTask).OfType<P.ScheduleTaskAction>())
        {
            if (!ByInput.TryGetValue(activity.Input ?? "", out var commit) && activity.Tags.ContainsKey(Tag))
            {
                throw new InvalidOperationException(
                    $"the commit cannot be checked: an interceptor or a converter has replaced the input of '{activity.Name}'");
            }

            if (commit is not null
                && await ProblemOfAsync(commit, isGuarded, HeadersOf(activity), calls, cancellation).ConfigureAwait(false) is { } problem)
            {
                activity.Input = InputThatFails(problem);
            }

            activity.Tags.Remove(Tag);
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
        AtomicCommit commit, bool isGuarded, AddedHeaders? headers, ClusterCalls calls, CancellationToken cancellation)
    {
        try
        {
            if (isGuarded)
            {
                commit.RequireChecked(calls);
            }
        }
        catch (InvalidOperationException refused)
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
