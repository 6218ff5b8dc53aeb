using ActorCluster.Access;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rules;
using ActorCluster.Grpc;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Protocol;
using Google.Protobuf;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Commits;

/// <summary>Reads the turn that comes with a commit. No fault of it fails the commit, because an ordinary turn reports that.</summary>
internal sealed class FirstTurnReader(WorkflowService workflows, AccessGate gate)
{
    /// <returns>Null if the workflow must get an ordinary turn.</returns>
    public async ValueTask<RecordFirstTurn?> ReadAsync(CommitRequest commit, UnaryCall call)
    {
        if (commit is not { FirstTurn: { } turn, StartWorkflows: [var start] } || WorkToken.Parse(turn.Stream) is not { } stream)
        {
            return null;
        }

        try
        {
            await gate.CheckAsync(call, caller =>
            {
                caller.Require(KeyAccess.ReadWrite, WorkflowPermissions.All);
                return default;
            });
            var wire = P.OrchestratorResponse.Parser.ParseFrom(turn.Response);
            var response = WorkerActions.EventsOf(wire);
#pragma warning disable CS0612 // The protocol has deprecated chunks.
            var isWhole = wire is { IsPartial: false, ChunkIndex: null or 0 };
#pragma warning restore CS0612
            return isWhole && response.TrueForAll(FollowingTurn.MayHave) && new WorkResponses(workflows).CheckPayloads(response) is null
                ? new(start.Id, stream.Worker, turn.UnixMs, turn.Version, turn.Defaults, response)
                : null;
        }
        catch (Exception wrong) when (wrong is FormatException or InvalidProtocolBufferException or AccessRefusedException)
        {
            return null;
        }
    }
}
