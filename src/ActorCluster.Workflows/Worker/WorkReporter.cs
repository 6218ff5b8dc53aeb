using System.Diagnostics;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Workers;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Transport;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using State = ActorCluster.Client.Wire.Workers.WorkReport.Types.State;

namespace ActorCluster.Workflows.Worker;

internal sealed class WorkerStopOptions
{
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(20);
}

/// <summary>
/// Reports a worker's running activities and stalls to the cluster, cancels the activities that it no longer wants, and drains the
/// worker when it must stop. It uses real time, because activities do.
/// </summary>
internal sealed partial class WorkReporter(
    ClusterChannel channel, HeldWork work, IOptions<WorkerStopOptions> options, ILogger<WorkReporter> log)
    : IDisposable
{
    private const int TicksPerReport = 4;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan DrainTick = TimeSpan.FromMilliseconds(20);

    /// <summary>The time for canceled activities to return, and for a report during the stop.</summary>
    private static readonly TimeSpan LastWait = TimeSpan.FromSeconds(2);

    private static readonly Method<WorkReport, WorkReportResponse> ReportWork = new(
        MethodType.Unary,
        WorkerProtocol.Service,
        WorkerProtocol.ReportWork,
        Marshallers.Create(report => report.ToByteArray(), bytes => WorkReport.Parser.ParseFrom(bytes)),
        Marshallers.Create(response => response.ToByteArray(), bytes => WorkReportResponse.Parser.ParseFrom(bytes)));

    private readonly CancellationTokenSource _stopped = work.Stopped;
    private Task _reporting = Task.CompletedTask;

    public void Start() => _reporting = Task.Run(ReportRegularlyAsync, CancellationToken.None);

    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        work.IsStopping = true;
        await ReportBrieflyAsync(State.Stopping).ConfigureAwait(false);
        await WaitAsync(() => !work.IsAwaited, options.Value.Timeout, cancellationToken).ConfigureAwait(false);
        work.Activities.ForEach(activity => activity.Cancel());
        await WaitAsync(() => work.IsEmpty, LastWait, cancellationToken).ConfigureAwait(false);
        if (work.Activities.Count is > 0 and var count)
        {
            LogUnfinished(log, count);
        }

        await StopAsync().ConfigureAwait(false);
        await ReportBrieflyAsync(State.Stopped).ConfigureAwait(false);
    }

    public async Task StopAsync()
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        await _reporting.ConfigureAwait(false);
    }

    /// <summary>A host can be disposed of without a stop. Its activities then fail on disposed services, which must not count.</summary>
    public void Dispose()
    {
        work.IsStopping = true;
        work.Activities.ForEach(activity => activity.Cancel());
        _stopped.Cancel();
    }

    private static async Task WaitAsync(Func<bool> isDone, TimeSpan timeout, CancellationToken hostTimeout)
    {
        var began = Stopwatch.GetTimestamp();
        while (!isDone() && !hostTimeout.IsCancellationRequested && Stopwatch.GetElapsedTime(began) < timeout)
        {
            await Task.Delay(DrainTick, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Reports each second, and at the next tick after a heartbeat, a stall or a change of stream.</summary>
    private async Task ReportRegularlyAsync()
    {
        var reportedStream = "";
        for (var tick = 1L; !_stopped.IsCancellationRequested; tick++)
        {
            await Task.Delay(Tick, _stopped.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var running = work.Activities;
            var beating = running.FindAll(activity => activity.TakeHeartbeat());
            var isDue = tick % TicksPerReport == 0 || beating.Count > 0 || work.Stream != reportedStream;
            reportedStream = work.Stream;
            var hasNews = (isDue && running.Count > 0) || work.Stalls.Due().Count > 0;
            if (hasNews && !_stopped.IsCancellationRequested
                && !await ReportAsync(work.IsStopping ? State.Stopping : State.Running, beating, _stopped.Token).ConfigureAwait(false))
            {
                beating.ForEach(activity => activity.Heartbeat());
            }
        }
    }

    private async Task ReportBrieflyAsync(State state)
    {
        if (work.Stream != "" || !work.IsEmpty)
        {
            using var timeout = new CancellationTokenSource(LastWait);
            await ReportAsync(state, [], timeout.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Without reports, the cluster goes by the worker's stream alone.</summary>
    private async Task<bool> ReportAsync(State state, List<RunningActivity> beating, CancellationToken cancellation)
    {
        var stalls = work.Stalls.Due();
        var report = new WorkReport
        {
            State = state,
            Stream = work.Stream,
            Running = { work.Activities.Select(activity => activity.Token) },
            Heartbeats = { beating.Select(activity => activity.Token) },
            Stalls = { stalls.Values },
        };
        try
        {
            using var call = channel.Invoker.AsyncUnaryCall(ReportWork, host: null, new(cancellationToken: cancellation), report);
            foreach (var token in (await call.ResponseAsync.ConfigureAwait(false)).Unwanted)
            {
                work.Cancel(token);
            }

            work.Stalls.Remove(stalls.Keys);
            return true;
        }
        catch (Exception failure) when (failure is RpcException or ObjectDisposedException)
        {
            LogNotReported(log, failure.Message);
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Count} canceled activities have not returned, and may run on another worker")]
    private static partial void LogUnfinished(ILogger log, int count);

    [LoggerMessage(Level = LogLevel.Debug, Message = "The cluster has not taken the report on running activities: {Reason}")]
    private static partial void LogNotReported(ILogger log, string reason);
}
