using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Legacy.Values;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Workflows.Items;
using Google.Protobuf;
using Grpc.Core;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Commits;

/// <summary>
/// Puts the message of each commit into its action, before the worker sends the turn. A rejected commit gets a problem instead, for which
/// the cluster records a failure. So no replay checks again.
/// </summary>
internal static class CommitSteps
{
    private const int MaxMessageLength = 2000;

    /// <summary>Writes the turn's commits that do not decide.</summary>
    /// <exception cref="RpcException">The cluster cannot be asked now. The turn must run again.</exception>
    public static async Task RunAsync(RunningTurn turn, P.OrchestratorResponse response, ClusterCalls calls, CancellationToken cancellation)
    {
        EarlierDefaults.OfFlow = turn.Earlier;
        foreach (var (action, input) in turn.Steps.In<CommitInput>(response))
        {
            var problem = await ProblemOfAsync(input.Draft, calls, cancellation).ConfigureAwait(false);
            Write(action, problem is null ? new() { Commit = input.MessageWith(calls.Values) } : Failing(problem), calls);
        }
    }

    /// <summary>The cluster derives the IDs that the draft has picked at random, so work that a restore repeats gets the same.</summary>
    public static CommitRequest MessageOf(CommitDraft draft, ValueSerializer values)
    {
        var request = draft.ToRequest(values);
        foreach (var start in request.StartWorkflows.Where(start => draft.IsRandomId(start.Id)))
        {
            start.Id = "";
        }

        foreach (var each in draft.HasOwnMessageIds ? [] : request.Publish.SelectMany(batch => batch.Events))
        {
            each.MessageId = "";
        }

        return request;
    }

    /// <summary>The headers that the cluster will add to a commit's events.</summary>
    public static AddedHeaders? HeadersOf(P.ScheduleTaskAction action, ClusterCalls calls) =>
        EventHeaders.Of(calls).Around(HeaderTags.Read(action.Tags));

    public static StepCommit Failing(string problem) => new() { Problem = string.Concat(problem.EnumerateRunes().Take(MaxMessageLength)) };

    /// <summary>If the SDK sends a response again, its action gets a second step, which replaces the first.</summary>
    public static void Write(P.ScheduleTaskAction action, StepCommit step, ClusterCalls calls)
    {
        foreach (var start in step.Commit?.StartWorkflows ?? [])
        {
            HeaderTags.Add(start.Tags, HeadersOf(action, calls)?.PassedOn);
        }

        action.Input = null;
        action.MergeFrom(new CommitAction { Step = step.ToByteString() }.ToByteArray());
    }

    /// <returns>Null if the commit may be sent.</returns>
    /// <exception cref="RpcException">The cluster cannot be asked now.</exception>
    public static async Task<string?> ProblemOfAsync(CommitDraft draft, ClusterCalls calls, CancellationToken cancellation)
    {
        if (draft.HasEmptyWorkflowId)
        {
            return "the ID of a workflow to start is empty: pass null for a derived one";
        }

        try
        {
            draft.RequireChecked(calls);
            await draft.Origins.VerifyAsync(calls, cancellation).ConfigureAwait(false);
            return await BatchClaims.FindRefusalAsync(calls, draft.Batches, cancellation).ConfigureAwait(false);
        }
        catch (ActorClusterException outage) when (outage.Code is not (ErrorCodes.Invalid or ErrorCodes.Conflict or ErrorCodes.NotFound))
        {
            throw new RpcException(new(StatusCode.Unavailable, $"a commit cannot be confirmed: {outage.Message}", outage));
        }
        catch (Exception refused) when (refused is ActorClusterException or JsonException
            or (InvalidOperationException and not ObjectDisposedException))
        {
            return refused.Message;
        }
    }
}
