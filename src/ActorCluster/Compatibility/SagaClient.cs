using System.ComponentModel;
using ActorCluster.Compatibility;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Sagas;

/// <summary>Sagas as a program at this node uses them. Safe for use by many threads at once.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SagaClient : ISagas
{
    private readonly SagaService _service;
    private readonly RefusalLog _refusals;

    /// <summary>Returns the service of the <see cref="ScopedSpace"/>; null outside of one.</summary>
    private readonly Func<SagaService?> _inScope;

    internal SagaClient(SagaService service, RefusalLog refusals, Func<SagaService?> inScope)
    {
        _service = service;
        _refusals = refusals;
        _inScope = inScope;
    }

    private SagaService Service => _inScope() ?? _service;

    /// <summary>The definitions that this node knows.</summary>
    public SagaRegistry Registry => Service.Registry;

    /// <inheritdoc/>
    public Task<Answer> StartAsync(string id, string definition, string input, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.StartAsync(id, definition, input, cancellationToken));

    /// <inheritdoc/>
    public Task<Answer> StartWithAsync(
        string id, string definition, string input, SagaStartOptions options, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.StartWithAsync(id, definition, input, options, cancellationToken));

    /// <inheritdoc/>
    public Task<Answer> StartAsync(
        string id, ReadOnlyMemory<byte> definitionJson, string input, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.StartAsync(id, definitionJson, input, cancellationToken));

    /// <inheritdoc cref="SagaService.ExecuteAsync"/>
    public Task<Answer> ExecuteAsync(IReadOnlyList<Operation> operations, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync("command", Service.ExecuteAsync(operations, cancellationToken));

    /// <inheritdoc/>
    public Task<Answer> RetryAsync(string id, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.Interventions.RetryAsync(id, cancellationToken));

    /// <inheritdoc/>
    public Task<Answer> MarkUndoneAsync(string id, string step, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.Interventions.MarkUndoneAsync(id, step, cancellationToken));

    /// <inheritdoc/>
    public Task<Answer> SkipAsync(string id, string step, string output = "", CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.Interventions.SkipAsync(id, step, output, isOfAction: null, cancellationToken));

    /// <inheritdoc/>
    public Task<Answer> CancelAsync(string id, string? reason = null, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.Interventions.CancelAsync(id, reason, cancellationToken));

    /// <inheritdoc/>
    public Task<Answer> SignalAsync(string id, string name, string data = "", CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.Interventions.SignalAsync(id, name, data, cancellationToken));

    /// <inheritdoc/>
    public Task<Answer> MendAsync(string id, SagaMend mend, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.Interventions.MendAsync(id, mend, cancellationToken));

    /// <inheritdoc/>
    public Task<Answer> DeleteAsync(string id, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.DeleteAsync(id, cancellationToken));

    /// <inheritdoc/>
    public Task<Answer> StartLikeAsync(string id, string earlier, string? input = null, CancellationToken cancellationToken = default) =>
        _refusals.WatchAsync(id, Service.StartLikeAsync(id, earlier, input, options: null, cancellationToken));

    /// <inheritdoc/>
    public Task<SagaState?> FindAsync(string id, ReadDemand level, CancellationToken cancellationToken = default) =>
        Service.FindAsync(id, level, cancellationToken);

    /// <inheritdoc/>
    public Task<IReadOnlyList<SagaState>> ListAsync(
        SagaStatus? status, int limit, ReadDemand level, CancellationToken cancellationToken = default) =>
        Service.ListAsync(status, limit, level, cancellationToken);

    /// <inheritdoc/>
    public Task<IReadOnlyList<SagaState>> SearchAsync(
        SagasQuery query, ReadDemand level, CancellationToken cancellationToken = default) =>
        Service.SearchAsync(query, level, cancellationToken);

    /// <inheritdoc/>
    public Task<SagaState?> WhenEndedAsync(string id, CancellationToken cancellationToken = default) =>
        Service.WhenEndedAsync(id, cancellationToken);
}
