using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Core.Workflows;
using ActorCluster.Workflows;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Grpc.DurableTask;

/// <summary>The service of workers.proto: heartbeats, cancellation and graceful stops.</summary>
[BindServiceMethod(typeof(WorkersService), nameof(Bind))]
internal class WorkersService(Replica replica)
{
    public const string ReportPath = $"/{WorkerProtocol.Service}/{WorkerProtocol.ReportWork}";

    public static void Bind(ServiceBinderBase binder, WorkersService? service) => binder.AddMethod(
        new Method<WorkReport, WorkReportResponse>(
            MethodType.Unary,
            WorkerProtocol.Service,
            WorkerProtocol.ReportWork,
            Marshallers.Create(report => report.ToByteArray(), bytes => WorkReport.Parser.ParseFrom(bytes)),
            Marshallers.Create(response => response.ToByteArray(), bytes => WorkReportResponse.Parser.ParseFrom(bytes))),
        service is null ? null : new UnaryServerMethod<WorkReport, WorkReportResponse>(service.ReportWork));

    public virtual Task<WorkReportResponse> ReportWork(WorkReport report, ServerCallContext context) =>
        ProtocolValues.ExplainAsync(ReportAsync(report, context.CancellationToken));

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

    /// <summary>A report on activities whose stream is open and that send no heartbeats costs no log entry.</summary>
    private async Task<WorkReportResponse> ReportAsync(WorkReport report, CancellationToken cancellation)
    {
        var service = replica.WorkflowService;
        List<WorkToken> running = [.. report.Running.Select(ResponseEndpoint.TokenOf)];
        if (OperationsOf(report, running) is [_, ..] operations && await service.CanReviseAsync(cancellation))
        {
            (await service.SubmitAsync(operations, cancellation)).EnsureSuccess();
        }

        var unwanted = await service.AskAsync<UnwantedAttempts>(new UnwantedAttemptsQuery(running), Consistency.Linearizable, cancellation);
        return new() { Unwanted = { unwanted.Attempts.Select(token => token.ToString()) } };
    }
}
