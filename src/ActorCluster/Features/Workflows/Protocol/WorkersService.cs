using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Core.Workflows;
using ActorCluster.Grpc;
using Google.Protobuf;

namespace ActorCluster.Workflows.Protocol;

/// <summary>The service of workers.proto: heartbeats, cancellation, graceful stops and batches of responses.</summary>
internal sealed class WorkersService(WorkflowService service, ResponseEndpoint responses)
{
    /// <summary>Each completion is a command of its own, so a stale one does not affect the others.</summary>
    public async ValueTask<IMessage?> CompleteWork(UnaryRequest message, UnaryCall call)
    {
        var completions = message.Read(Completions.Parser).Items;
        if (completions.Count > WorkerProtocol.MaxCompletions)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"a call has at most {WorkerProtocol.MaxCompletions} completions");
        }

        // Reading a commit uses the call, which is not thread-safe. Only the commands run concurrently.
        List<Task<CompletionStatus>> statuses = [];
        foreach (var completion in completions)
        {
            var begun = responses.BeginAsync(completion, call);
            statuses.Add(StatusOfAsync(begun.Unwrap()));
            await ((Task)begun).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return new CompletionStatuses { Items = { await Task.WhenAll(statuses).WaitAsync(call.RequestAborted) } };
    }

    /// <summary>A report on activities whose stream and lease are open and that send no heartbeats costs no log entry.</summary>
    public async ValueTask<IMessage?> ReportWork(UnaryRequest message, UnaryCall call)
    {
        var report = message.Read(WorkReport.Parser);
        var cancellation = call.RequestAborted;
        List<WorkToken> running = [.. report.Running.Select(ResponseEndpoint.TokenOf)];
        running.ForEach(service.NoteCall);
        List<WorkflowOperation> operations = [.. OperationsOf(report, running), .. StallsOf(report)];
        if (operations.Count > 0)
        {
            (await service.SubmitAsync(operations, cancellation)).EnsureSuccess();
        }

        var unwanted = await service.AskAsync<UnwantedAttempts>(new UnwantedAttemptsQuery(running), Consistency.Linearizable, cancellation);
        if (unwanted.Overruns.Count > 0)
        {
            await service.ExecuteAsync(new ConfirmAttempts([], unwanted.Overruns), cancellation);
        }

        return new WorkReportResponse { Unwanted = { unwanted.Attempts.Select(token => token.ToString()) } };
    }

    private static async Task<CompletionStatus> StatusOfAsync(Task recorded)
    {
        try
        {
            await recorded;
            return new();
        }
        catch (Exception cause) when (GrpcErrors.OfExpected(cause) is { } refusal)
        {
            return new() { Code = (int)refusal.Code, Message = cause.Message };
        }
    }

    private static IEnumerable<ReportStall> StallsOf(WorkReport report) => report.Stalls.Take(WorkerProtocol.MaxStalls)
        .Where(stall => WorkflowNames.CheckId(stall.InstanceId) is null && stall.ExecutionId.Length <= WorkflowNames.MaxLength)
        .Select(stall => new ReportStall(stall.InstanceId, stall.ExecutionId, stall.TurnUnixMs, ReportStall.Shorten(stall.Cause)));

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
