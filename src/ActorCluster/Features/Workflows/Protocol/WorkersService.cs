using System.Buffers;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Core.Workflows;
using ActorCluster.Workflows;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Grpc.DurableTask;

/// <summary>The service of workers.proto: heartbeats, cancellation and graceful stops.</summary>
internal sealed class WorkersService(Replica replica)
{
    /// <summary>A report on activities whose stream is open and that send no heartbeats costs no log entry.</summary>
    public async ValueTask<IMessage?> ReportWork(ReadOnlySequence<byte> bytes, HttpContext call)
    {
        var report = WorkReport.Parser.ParseFrom(bytes);
        var cancellation = call.RequestAborted;
        var service = replica.WorkflowService;
        List<WorkToken> running = [.. report.Running.Select(ResponseEndpoint.TokenOf)];
        if (OperationsOf(report, running) is [_, ..] operations && await service.CanReviseAsync(cancellation))
        {
            (await service.SubmitAsync(operations, cancellation)).EnsureSuccess();
        }

        var unwanted = await service.AskAsync<UnwantedAttempts>(new UnwantedAttemptsQuery(running), Consistency.Linearizable, cancellation);
        return new WorkReportResponse { Unwanted = { unwanted.Attempts.Select(token => token.ToString()) } };
    }

    private static List<WorkflowOperation> OperationsOf(WorkReport report, List<WorkToken> running)
    {
        long[] current = report.Stream == "" ? [] : [ResponseEndpoint.TokenOf(report.Stream).Worker];
        if (report.State == WorkReport.Types.State.Stopped)
        {
            return [.. current.Union(running.Select(token => token.Worker)).Select(id => new StopWorker(id, HasStopped: true))];
        }

        var confirmation = new ConfirmAttempts(
            [.. report.Heartbeats.Select(ResponseEndpoint.TokenOf)], running.FindAll(token => !current.Contains(token.Worker)));
        List<WorkflowOperation> operations = confirmation is { Heartbeats: [], Detached: [] } ? [] : [confirmation];
        if (report.State == WorkReport.Types.State.Stopping)
        {
            operations.AddRange(current.Select(id => new StopWorker(id, HasStopped: false)));
        }

        return operations;
    }
}
