using System.Collections.Concurrent;
using ActorCluster.Client.Wire;
using ActorCluster.Workflows.Items;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Runs the turn after a decision before the decision is sent, so that both take one call and one log entry. Its actions begin only when
/// that entry is stored, and the cluster drops them if the commit fails. Giving up is always safe: an ordinary turn follows. Thread-safe.
/// </summary>
internal sealed class FollowingTurns
{
    private const int MaxRemembered = 10_000;

    /// <summary>The steps after which the code has decided again. That needs the first commit, so the early run would be wasted.</summary>
    private readonly ConcurrentDictionary<(string? Workflow, int Step), bool> _wasted = [];

    /// <summary>Whether the cluster can take the response. It has then no decision, commit or look, and the code has not failed.</summary>
    public static bool IsPlain(RunningTurn turn, P.OrchestratorResponse response) => turn.Thrown is null && response.Actions.All(action =>
        action.CompleteOrchestration?.FailureDetails is null && !IsReserved(action.ScheduleTask?.Name));

    /// <param name="early">Runs the turn.</param>
    /// <param name="turn">The turn that has decided.</param>
    /// <param name="commit">Its only action.</param>
    /// <param name="result">The step's result, as the history will have it.</param>
    /// <returns>Null if the decision goes alone.</returns>
    public async Task<P.OrchestratorResponse?> RunAfterAsync(
        EarlyTurns early, RunningTurn turn, P.OrchestratorAction commit, string? result)
    {
        var step = (turn.Start?.Name, commit.Id);
        if (turn is not { Thrown: null, IsCanceled: false } || _wasted.ContainsKey(step) || turn.TakeReceived() is not { } received)
        {
            return null;
        }

        var responses = await early.RunAsync(EarlyTurns.FollowerOf(turn.Token), RequestAfter(received, commit, result))
            .ConfigureAwait(false);
        if (responses is { IsPlain: false } && _wasted.Count < MaxRemembered)
        {
            _wasted[step] = true;
        }

        return responses is { IsPlain: true } ? responses.Turn : null;
    }

    private static bool IsReserved(string? activity) => activity?.StartsWith("actorcluster.", StringComparison.Ordinal) == true;

    private static P.OrchestratorRequest RequestAfter(P.OrchestratorRequest request, P.OrchestratorAction commit, string? result)
    {
        var start = request.NewEvents[0];
        var call = commit.ScheduleTask;
        request.Properties.Remove(WorkerProtocol.DueLooks);
        request.Properties.Remove(WorkerProtocol.SeenVersions);
        request.PastEvents.AddRange(request.NewEvents);
        request.PastEvents.Add(new P.HistoryEvent
        {
            EventId = commit.Id,
            Timestamp = start.Timestamp,
            TaskScheduled = new() { Name = call.Name, Version = call.Version, Tags = { call.Tags } },
        });
        request.NewEvents.Clear();
        request.NewEvents.Add(start.Clone());
        request.NewEvents.Add(EarlyTurns.ResultAt(start, commit.Id, result is "" ? null : result));
        return request;
    }
}
