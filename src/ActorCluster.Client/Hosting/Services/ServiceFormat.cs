using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>
/// Asks the cluster for the log format that the service's defaults need, until the members have agreed on it. A held format fails the
/// start. A member that is older or down only degrades the instance: the nodes keep their earlier rules meanwhile. Thread-safe.
/// </summary>
internal sealed class ServiceFormat(ServiceIdentity identity, IServiceProvider services) : IHostedWork
{
    private const string Subject = "log format";

    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(5);

    private readonly int _needed = identity.Defaults.NeededFormat;
    private volatile bool _isAgreed;
    private volatile WorkProblem? _problem;

    /// <summary>A start that fails for another reason leaves the way back open, unless its worker has connected before.</summary>
    public ClaimOrder ClaimOrder => ClaimOrder.Irreversible;

    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<ServiceFormat>().AddSingleton<IHostedWork>(host => host.GetRequiredService<ServiceFormat>());
        CheckedPart.Add(services, host =>
            [new(CheckStage.Format, Subject, Spaces: null, host.GetRequiredService<ServiceFormat>().NoteAsync)]);
    }

    public async Task<IEnumerable<string>> FindRefusalsAsync(CancellationToken cancellation)
    {
        await AskAsync(cancellation).ConfigureAwait(false);
        return _problem is { Cause: ProblemCause.Setup } held ? [held.Text] : [];
    }

    public async Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation)
    {
        try
        {
            await AskAsync(cancellation).ConfigureAwait(false);
        }
        catch (ActorClusterException) when (!cancellation.IsCancellationRequested)
        {
            // The other parts and the report itself show that the cluster fails. The next check asks again.
        }

        // Nodes of the previous release refuse a report with a kind of part that they do not know.
        return _problem is { } problem ? [new(PartKind.Worker, Subject, problem)] : [];
    }

    public Task DrainAsync(CancellationToken hostTimeout) => Task.CompletedTask;

    /// <returns>Null if the node is too old for the request.</returns>
    private static async Task<FormatStatus?> SendAsync(ClusterCalls calls, ApiRequest request, CancellationToken cancellation)
    {
        try
        {
            return (await calls.InSpace(null).SendAsync(request, Repetition.Read, cancellation).ConfigureAwait(false)).Read<FormatStatus>();
        }
        catch (ActorClusterException unknown) when (unknown.Code == ErrorCodes.NotFound)
        {
            return null;
        }
    }

    private async Task AskAsync(CancellationToken cancellation)
    {
        if (_isAgreed || HostCluster.In(services)?.Client is not { } cluster)
        {
            return;
        }

        var request = new ApiRequest(HttpMethod.Put, FormatStatus.Path, Json.Lenient(new FormatRequest(identity.Name, _needed)));
        var calls = cluster.Calls.WithOwnChoice().WithTimeout(AttemptTimeout);
        var status = await SendAsync(calls, request, cancellation).ConfigureAwait(false);
        _isAgreed = status?.Format >= _needed;
        _problem = _isAgreed ? null : ProblemOf(status);
    }

    private WorkProblem ProblemOf(FormatStatus? status)
    {
        var need = $"the defaults of {identity.Defaults} need log format {_needed}";
        if (status is { HeldBy.Length: > 0 })
        {
            return new(ProblemCause.Setup, $"{need}, but {status.Hold}");
        }

        var members = status is { WaitsFor.Length: > 0 } ? string.Join(", ", status.WaitsFor) : "the nodes";
        return new(ProblemCause.Work, $"{need}: upgrade or start {members}. The nodes keep their earlier rules until then");
    }

    /// <summary>The part of a deployment's check. It only reads.</summary>
    private async Task NoteAsync(CheckRun run)
    {
        var status = await SendAsync(run.Cluster.Calls, new(HttpMethod.Get, FormatStatus.Path), run.Cancellation).ConfigureAwait(false);
        if (status?.Format >= _needed)
        {
            return;
        }

        if (status is { HeldBy.Length: > 0 })
        {
            run.Add(Subject, CheckOutcome.Break, $"the service would not start: {ProblemOf(status).Text}");
            return;
        }

        var when = status is { WaitsFor.Length: 0 } ? "at its start" : $"once all nodes run {identity.Defaults}";
        var previous = FormatStatus.ReleaseOf(_needed - 1);
        run.Add(Subject, CheckOutcome.Note, $"this build moves the data to log format {_needed} {when}: no node can return to {previous}");
    }
}
