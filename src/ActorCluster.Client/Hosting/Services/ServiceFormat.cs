using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting.Services;

/// <summary>
/// Asks the cluster for the log format of this release, until the members have agreed on it. The service works without that agreement, so
/// a member that is older, is down or holds the format is no problem of the instance. Thread-safe.
/// </summary>
internal sealed class ServiceFormat(ServiceIdentity identity, IServiceProvider services) : IHostedWork
{
    /// <summary>The latest format of this release's nodes.</summary>
    public const int Own = 13;

    private const string Subject = "log format";

    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(5);

    private volatile bool _isAgreed;

    /// <summary>A start that fails for another reason leaves the way back open.</summary>
    public ClaimOrder ClaimOrder => ClaimOrder.Irreversible;

    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<IHostedWork, ServiceFormat>();
        CheckedPart.Add(services, _ => [new(CheckStage.Format, Subject, Spaces: null, NoteAsync)]);
    }

    /// <summary>An embedded node has the service's own release, whichever the other members have.</summary>
    /// <returns>The refusal if the responding node runs an earlier release; otherwise null.</returns>
    /// <exception cref="ActorClusterException">No node responds.</exception>
    public static async Task<string?> FindEarlierNodeAsync(ClusterCalls calls, CancellationToken cancellation) =>
        calls.IsInProcess ? null : RefusalOf(await ReadAsync(calls, cancellation).ConfigureAwait(false));

    public async Task<IEnumerable<string>> FindRefusalsAsync(CancellationToken cancellation)
    {
        await AskAsync(cancellation).ConfigureAwait(false);
        return [];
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

        return [];
    }

    public Task DrainAsync(CancellationToken hostTimeout) => Task.CompletedTask;

    /// <returns>Null if the node is too old for the route.</returns>
    private static async Task<FormatStatus?> ReadAsync(ClusterCalls calls, CancellationToken cancellation) =>
        (await calls.InSpace(null).FindAsync(FormatStatus.Path, cancellation).ConfigureAwait(false))?.Read<FormatStatus>();

    private static string? RefusalOf(FormatStatus? status) => status?.Latest >= Own
        ? null
        : $"this service needs nodes of release {FormatStatus.ReleaseOf(Own)} or later: update the nodes first";

    /// <summary>The part of a deployment's check. It only reads.</summary>
    private static async Task NoteAsync(CheckRun run)
    {
        var status = await ReadAsync(run.Cluster.Calls, run.Cancellation).ConfigureAwait(false);
        if (RefusalOf(status) is { } refusal)
        {
            run.Add(Subject, CheckOutcome.Break, refusal);
        }
        else if (status is { Format: < Own, HeldBy: [] })
        {
            var when = status.WaitsFor is [] ? "at its start" : $"once all nodes run {FormatStatus.ReleaseOf(Own)}";
            var previous = FormatStatus.ReleaseOf(Own - 1);
            run.Add(Subject, CheckOutcome.Note, $"this build moves the data to log format {Own} {when}: no node can return to {previous}");
        }
    }

    private async Task AskAsync(CancellationToken cancellation)
    {
        // A build whose gate is closed may yet be refused.
        if (_isAgreed || HostCluster.In(services)?.Client?.Calls is not { Gate.IsClosed: false } cluster)
        {
            return;
        }

        var request = new ApiRequest(HttpMethod.Put, FormatStatus.Path, Json.Lenient(new FormatRequest(identity.Name, Own)));
        var calls = cluster.InSpace(null).WithOwnChoice().WithTimeout(AttemptTimeout);
        var response = await calls.SendAsync(request, Repetition.Read, cancellation).ConfigureAwait(false);
        _isAgreed = response.Read<FormatStatus>().Format >= Own;
    }
}
