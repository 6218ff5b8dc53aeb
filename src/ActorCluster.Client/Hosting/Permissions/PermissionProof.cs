using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Client.Hosting.Permissions;

/// <summary>
/// Keeps an instance unready until the cluster has confirmed once that its user has the required <see cref="NeededPermissions"/>. A later
/// loss shows in the part that it hits. Thread-safe.
/// </summary>
internal sealed class PermissionProof : IHostedWork
{
    private const string Subject = "permissions";

    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(2);

    private readonly ClusterCalls? _calls;
    private readonly Lazy<RequiredPermission[]> _required;
    private readonly ILogger _log;
    private volatile WorkProblem? _denial;
    private volatile WorkProblem? _failure;
    private volatile bool _isConfirmed;

    public PermissionProof(IServiceProvider services, ILoggerFactory loggers)
    {
        _calls = HostCluster.In(services)?.Client?.Calls;
        _log = loggers.CreateLogger(InstanceReporter.LogCategory);

        // A mock has no permissions, and the client of an embedded node has all.
        _required = new(() => _calls is { IsInProcess: false } ? [.. NeededPermissions.Of(services).Required()] : []);
    }

    public IEnumerable<WorkPart> Unaccepted => IsProven ? [] : [new(PartKind.Worker, Subject, _denial ?? _failure)];

    private bool IsProven => _isConfirmed || _required.Value.Length == 0;

    /// <summary>Leaves out a failure of the cluster, which the other parts and the report itself show.</summary>
    public async Task<IEnumerable<WorkPart>> CheckAsync(CancellationToken cancellation)
    {
        if (IsProven)
        {
            return [];
        }

        try
        {
            Note(await FindMissingAsync(_calls!, cancellation).ConfigureAwait(false));
        }
        catch (ActorClusterException failure)
        {
            _failure = new(WorkProblem.CauseOf(failure, ProblemCause.Cluster), $"they are not confirmed yet: {failure.Message}");
        }

        return _denial is null ? [] : Unaccepted;
    }

    public Task DrainAsync(CancellationToken hostTimeout) => Task.CompletedTask;

    private static string Describe(RequiredPermission permission)
    {
        var name = permission.Name.EndsWith('*') ? $"the prefix '{permission.Name.TrimEnd('*')}'" : $"'{permission.Name}'";
        return $"{permission.Access} for {name}{(permission.Spaces is null or "*" ? "" : $" in '{permission.Spaces}'")}";
    }

    private async Task<List<RequiredPermission>> FindMissingAsync(ClusterCalls cluster, CancellationToken cancellation)
    {
        var calls = cluster.InSpace(null).WithOwnChoice().WithTimeout(AttemptTimeout) with { RetryFor = RetryFor };
        List<RequiredPermission> missing = [];
        foreach (var some in _required.Value.Chunk(PermissionCheck.MaxPermissions))
        {
            var request = new ApiRequest(HttpMethod.Post, PermissionCheck.Path, Json.Lenient(new PermissionCheck(some, cluster.OwnSpace)));
            var response = await calls.SendAsync(request, Repetition.Read, cancellation).ConfigureAwait(false);
            missing.AddRange(response.Read<MissingPermissions>().Missing);
        }

        return missing;
    }

    private void Note(List<RequiredPermission> missing)
    {
        if (missing.Count == 0)
        {
            _isConfirmed = true;
            _denial = null;
            return;
        }

        var text = $"its user lacks {string.Join(", ", missing.Select(Describe))}";
        if (text != _denial?.Text)
        {
            _log.LogError("This instance is not ready, because {Reason}", text);
        }

        _denial = new(ProblemCause.Permission, text);
    }
}
