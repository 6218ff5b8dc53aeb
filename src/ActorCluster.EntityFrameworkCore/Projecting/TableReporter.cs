using ActorCluster.Client;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.EntityFrameworkCore.Tables;
using ActorCluster.EntityFrameworkCore.Workers;
using Microsoft.Extensions.Logging;
using static ActorCluster.Client.Messages.InstanceReport;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Tells the nodes how a table or projection is doing, and takes their operators' requests. The table works without it, so a cluster
/// that takes no reports is no problem for the health check: the nodes show the table as silent. A named service's own report carries
/// this one where the nodes accept that.
/// </summary>
/// <param name="projection">The table in one space.</param>
/// <param name="name">The name that operators see.</param>
/// <param name="database">The application's database.</param>
/// <param name="cluster">Reaches the space. A mock or a wrapper gets no reports.</param>
/// <param name="time">The host's clock.</param>
/// <param name="loggers">The host's logs.</param>
internal sealed class TableReporter(
    IRunningProjection projection, string name, Database database, HostCluster cluster, TimeProvider time, ILoggerFactory loggers)
    : Worker($"report of '{name}' of {database.Name}", database, time, loggers)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StartPoll = TimeSpan.FromMilliseconds(100);

    /// <summary>Each denial is an audit record.</summary>
    private static readonly TimeSpan PauseAfterDenial = TimeSpan.FromSeconds(30);

    private readonly ClusterCalls? _calls = cluster.Client?.Calls;
    private string? _refusal;
    private long? _deniedAt;

    /// <summary>Null for a table of a served space.</summary>
    public InstanceReporter? Instance { get; init; }

    public override CarriedTable? Carried => Status is { } status ? ReportOf(status, StateOf(status)) : null;

    private ProjectionStatus? Status => projection.Status ?? projection.StatusWithoutDatabase;

    /// <summary>The table's own workers report a missing database.</summary>
    public override async Task RunAsync(CancellationToken stop)
    {
        while (_calls is not null && !stop.IsCancellationRequested)
        {
            var status = Status;
            await (status is null ? Task.CompletedTask : WorkAsync(stop));
            var pause = status is null ? StartPoll : Interval;
            await Task.Delay(pause, PollingTime, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Serves a job that does not run. The job is asked only after a write in its space, which is then awake anyway. An operator's
    /// request is such a write.
    /// </summary>
    /// <returns>The result of <paramref name="hasWork"/>.</returns>
    public async Task<bool> AskAtRestAsync(Func<CancellationToken, Task<bool>> hasWork, CancellationToken stop)
    {
        if (_calls is null || await projection.CheckAsync(stop) is not { } status)
        {
            return await hasWork(stop);
        }

        await TryAsync(() => TakeRequestsAsync(status, stop), stop);
        try
        {
            if (await hasWork(stop))
            {
                return true;
            }
        }
        catch (Exception cause) when (!stop.IsCancellationRequested)
        {
            await TryAsync(() => SendAsync(status with { Error = cause.Message }, TableState.Failing, stop), stop);
            throw;
        }

        // A request that has failed is tried again only while the job runs.
        await TryAsync(() => SendAsync(status with { Error = null, CheckProgress = null }, TableState.Idle, stop), stop);
        return _refusal is not null;
    }

    protected override async Task WorkAsync(CancellationToken stop)
    {
        // The table's own check stops at its database, and would leave the lag as it was.
        if (Status?.State == ProjectionState.Failing)
        {
            await TryAsync(() => projection.ReadEndAsync(stop), stop);
        }

        if (Status is not { } status)
        {
            return;
        }

        if (Instance?.Carries(IdOf(status)) != true)
        {
            await TryAsync(() => SendAsync(status, StateOf(status), stop), stop);
        }

        if (status.Identity != Guid.Empty)
        {
            await TryAsync(() => TakeRequestsAsync(status, stop), stop);
        }
    }

    private static TableState StateOf(ProjectionStatus status) => status.State switch
    {
        ProjectionState.Following => TableState.Following,
        ProjectionState.Checking => TableState.Checking,
        _ => TableState.Failing,
    };

    private string IdOf(ProjectionStatus status) =>
        status.Identity == Guid.Empty ? TableKeys.StandInId(Database.Name + Database.File?.Instance, name) : $"{status.Identity:N}";

    private CarriedTable ReportOf(ProjectionStatus status, TableState state)
    {
        var error = _refusal ?? status.Error;
        var listed = status.Parked.Where(stream => stream.Key.Length <= TableReport.MaxNameLength).Take(TableReport.MaxListed);
        var report = new TableReport(
            Cut(name, TableReport.MaxNameLength), Cut(Database.Name, TableReport.MaxNameLength),
            Json.WordOf(_refusal is null ? state : TableState.Failing), status.Position, status.LastOffset)
        {
            IsProjection = !status.IsAggregateTable,
            IsOwner = projection.IsOwner,
            Instance = Database.File?.Instance,
            Progress = status.CheckProgress is { } share ? Math.Clamp(share, 0, 1) : null,
            Error = error is null ? null : Cut(error, TableReport.MaxErrorLength),
            ParkedHashes = [.. status.Parked.Take(TableReport.MaxParked).Select(stream => TableReport.HashOf(stream.Key))],
            ParkedStreams = [.. listed.Select(stream => new TableParkedStream(stream.Key, Cut(stream.Error, TableReport.MaxErrorLength)))],
        };
        return new(status.Topic, IdOf(status), report);
    }

    /// <summary>A report changes no stored data, so it is repeated as a read is.</summary>
    private Task SendAsync(ProjectionStatus status, TableState state, CancellationToken stop)
    {
        var table = ReportOf(status, state);
        var path = $"{TopicsClient.PathOf(table.Topic)}/tables/{table.Id}";
        return _calls!.SendAsync(new ApiRequest(HttpMethod.Put, path, Json.Lenient(table.Report)), Repetition.Read, stop);
    }

    /// <summary>A request is deleted only after its start, so a crash may repeat it but does not lose it.</summary>
    private async Task TakeRequestsAsync(ProjectionStatus status, CancellationToken stop)
    {
        var id = $"{status.Identity:N}";
        var waiting = await cluster.Api.Keys.ReadAsync(KeyQuery.Prefix(TableKeys.OfRequests(id)), cancellationToken: stop);
        string? refusal = null;
        foreach (var request in Enum.GetValues<TableRequest>())
        {
            if (waiting.Keys.FirstOrDefault(each => each.Key.ToString() == TableKeys.Of(id, request)) is not { } key)
            {
                continue;
            }

            var problem = await StartAsync(request, stop);
            await (problem is null ? cluster.Api.Keys.DeleteIfVersionAsync(key.Key, key.Version, stop) : Task.CompletedTask);
            refusal ??= problem;
        }

        _refusal = refusal;
    }

    /// <returns>Why the request has failed; null if it has started.</returns>
    private async Task<string?> StartAsync(TableRequest request, CancellationToken stop)
    {
        try
        {
            await (request == TableRequest.Rebuild ? projection.RequestRebuildAsync(stop) : projection.RetryParkedAsync(stop));
            Log.LogInformation("An operator has started a {Request} of '{Name}'", Json.WordOf(request), name);
            return null;
        }
        catch (Exception cause) when (!stop.IsCancellationRequested)
        {
            var level = _refusal is null ? LogLevel.Error : LogLevel.Debug;
            Log.Log(level, cause, "The requested {Request} of '{Name}' cannot start, and will be tried again", Json.WordOf(request), name);
            return $"the requested {Json.WordOf(request)} cannot start: {cause.Message}";
        }
    }

    /// <summary>The table's own workers report an unreachable cluster.</summary>
    private async Task TryAsync(Func<Task> call, CancellationToken stop)
    {
        if (_deniedAt is { } deniedAt && Time.GetElapsedTime(deniedAt) < PauseAfterDenial)
        {
            return;
        }

        try
        {
            await call();
        }
        catch (ActorClusterException cause) when (cause.Code == ErrorCodes.PermissionDenied)
        {
            var level = _deniedAt is null ? LogLevel.Warning : LogLevel.Debug;
            _deniedAt = Time.GetTimestamp();
            Log.Log(level, "Operators cannot see or rebuild '{Name}': {Reason}", name, cause.Message);
        }
        catch (Exception cause)
        {
            Log.LogDebug(cause, "The {Worker} has {Outcome}", Name, stop.IsCancellationRequested ? "stopped" : "failed");
        }
    }
}
