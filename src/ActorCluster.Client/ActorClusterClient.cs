using ActorCluster.Client.Administration;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Commits.Stores;
using ActorCluster.Client.Keys.Coordination;
using ActorCluster.Client.Schedules;
using ActorCluster.Client.Subscriptions;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <summary>
/// A cluster, for programs that run no node. One object serves all threads of a program; make it once.
/// </summary>
public sealed class ActorClusterClient : IActorCluster, IAsyncDisposable, IDisposable
{
    /// <summary>Connects with the first call.</summary>
    /// <param name="endpoints">The client addresses of the nodes, comma-separated, such as 127.0.0.1:2379.</param>
    /// <param name="retryFor">How long a call is repeated after its first failure, if repeating is safe; null: 10 seconds.</param>
    /// <exception cref="FormatException">An endpoint is no address.</exception>
    public ActorClusterClient(string endpoints, TimeSpan? retryFor = null)
        : this(new ActorClusterClientOptions { Endpoints = endpoints, RetryFor = retryFor })
    {
    }

    /// <summary>Connects with the first call, with TLS or as a user.</summary>
    /// <exception cref="FormatException">An endpoint is no address, a PEM file is wrong, or a user has no password.</exception>
    public ActorClusterClient(ActorClusterClientOptions options)
        : this(options.ToCalls() with { FollowsScope = options.Space is null })
    {
    }

    /// <summary>A client over any transport. It disposes of the calls.</summary>
    internal ActorClusterClient(ClusterCalls calls)
    {
        // Registers, shared data, members, users and breakers belong to the whole cluster.
        var unscoped = calls.InSpace(calls.OwnSpace).WithoutLeaders();
        var besideSpaces = unscoped with { RefusesTenants = calls.FollowsScope };
        Calls = calls;
        var keys = new KeysClient(calls);
        Keys = keys;
        Leases = new LeasesClient(calls);
        Locks = new LocksClient(calls);
        Elections = new ElectionsClient(keys, Locks);
        OwnTopics = new TopicsClient(calls);
        Streams = new StreamsClient(calls);
        Sagas = new SagasClient(calls);
        Schedules = new SchedulesClient(calls);
        WorkflowSubscriptions = new WorkflowSubscriptionsClient(calls);
        Registers = new RegistersClient(besideSpaces);
        ReadModels = new ReadModelsClient(calls);
        Shared = new SharedClient(besideSpaces);
        Members = new MembersClient(unscoped);
        Auth = new AuthClient(unscoped);
        Breakers = new BreakersClient(unscoped);

        // Administration needs no tenant.
        var unguarded = calls.WithoutLeaders() with { Guard = new() };
        Backups = new BackupsClient(unguarded);
        Spaces = new SpacesClient(unguarded);
    }

    /// <summary>The transport, for packages that speak another protocol to the same nodes.</summary>
    internal ClusterCalls Calls { get; }

    internal TopicsClient OwnTopics { get; }

    /// <inheritdoc cref="IActorCluster.Keys" />
    public IKeysClient Keys { get; }

    /// <inheritdoc cref="IActorCluster.Leases" />
    public ILeasesClient Leases { get; }

    /// <inheritdoc cref="IActorCluster.Locks" />
    public ILocksClient Locks { get; }

    /// <inheritdoc />
    public IElectionsClient Elections { get; }

    /// <inheritdoc cref="IActorCluster.Topics" />
    public ITopicsClient Topics => OwnTopics;

    /// <inheritdoc />
    public IStreamsClient Streams { get; }

    /// <inheritdoc cref="IActorCluster.Sagas" />
    public ISagasClient Sagas { get; }

    /// <inheritdoc />
    public ISchedulesClient Schedules { get; }

    /// <inheritdoc />
    public IWorkflowSubscriptionsClient WorkflowSubscriptions { get; }

    /// <inheritdoc cref="IActorCluster.Registers" />
    public IRegistersClient Registers { get; }

    /// <inheritdoc cref="IActorCluster.Shared" />
    public ISharedClient Shared { get; }

    /// <inheritdoc cref="IActorCluster.ReadModels" />
    public IReadModelsClient ReadModels { get; }

    /// <inheritdoc />
    public IMembersClient Members { get; }

    /// <inheritdoc />
    public IAuthClient Auth { get; }

    /// <inheritdoc />
    public IBackupsClient Backups { get; }

    /// <inheritdoc />
    public IBreakersClient Breakers { get; }

    /// <inheritdoc />
    public ISpacesClient Spaces { get; }

    private bool SharesConnections { get; init; }

    /// <inheritdoc />
    public IActorCluster InSpace(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        var calls = Calls.InSpace(name);

        // An application may keep the client that a handler has asked for, so it outlives a recovery of its tenant.
        return Over(SpaceScope.WorkIn(name)?.Incarnation is { } present ? calls with { Tenant = present with { Group = 0 } } : calls);
    }

    /// <summary>
    /// Adds headers, such as the user, to every event of this client and of its <see cref="InSpace"/> clients. Call it before you use the
    /// client. A host has <c>services.AddEventHeaders</c> instead.
    /// </summary>
    /// <param name="add">Sets headers, in the flow of the call that writes. A null value adds none.</param>
    /// <param name="passOn">The headers that a received event passes on to the events and workflows that it causes.</param>
    public void AddEventHeaders(Action<IDictionary<string, string?>> add, params string[] passOn)
    {
        ArgumentNullException.ThrowIfNull(add);
        ArgumentNullException.ThrowIfNull(passOn);
        EventHeaders.Of(Calls).Register(add, passOn);
    }

    /// <summary>A client of one incarnation of a space.</summary>
    internal ActorClusterClient BoundTo(SpaceBinding binding) => Over(Calls.BoundTo(binding));

    /// <inheritdoc />
    public Task<CommitResult> CommitAsync(AtomicCommit commit, CancellationToken cancellationToken = default) =>
        SendAsync(commit, requestId: null, cancellationToken);

    /// <inheritdoc />
    public Task<CommitResult> CommitAsync(string requestId, AtomicCommit commit, CancellationToken cancellationToken = default) =>
        SendAsync(commit, RequestIds.Checked(requestId), cancellationToken);

    /// <inheritdoc />
    public async Task<CommitResult> CommitAsync(
        string requestId, Func<AtomicCommit, Task> decide, CancellationToken cancellationToken = default) =>
        (await CommitOnceAsync(requestId, WithResult(decide), cancellationToken).ConfigureAwait(false)).Commit;

    /// <inheritdoc />
    public async Task<(bool IsRepeat, TResult? Result)> CommitAsync<TResult>(
        string requestId, Func<AtomicCommit, Task<TResult>> decide, CancellationToken cancellationToken = default)
    {
        var (commit, result) = await CommitOnceAsync(requestId, decide, cancellationToken).ConfigureAwait(false);
        return commit.IsRepeat ? (true, default) : (false, result);
    }

    /// <inheritdoc />
    public Task CommitAsync(Func<AtomicCommit, Task> decide, CancellationToken cancellationToken = default) =>
        CommitAsync(WithResult(decide), cancellationToken);

    /// <inheritdoc />
    public async Task<TResult> CommitAsync<TResult>(Func<AtomicCommit, Task<TResult>> decide, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(decide);
        using var runner = new RequestRunner<TResult>(Calls.Pinned(), decide, cancellationToken);
        await runner.RunAsync().ConfigureAwait(false);
        return runner.Result;
    }

    /// <inheritdoc />
    public Task<QueryTable> QueryAsync(string sql, ReadLevel? level = null, CancellationToken cancellationToken = default) =>
        ReadModels.QueryAsync(sql, level: level, cancellationToken: cancellationToken);

    /// <summary>Ends all calls and streams. On a result of <see cref="InSpace"/>, it does nothing.</summary>
    public void Dispose()
    {
        if (!SharesConnections)
        {
            Calls.Dispose();
        }
    }

    /// <inheritdoc cref="Dispose" />
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private ActorClusterClient Over(ClusterCalls calls) =>
        new(calls) { SharesConnections = true, OwnTopics = { Warn = OwnTopics.Warn } };

    private static Func<AtomicCommit, Task<bool>> WithResult(Func<AtomicCommit, Task> decide)
    {
        ArgumentNullException.ThrowIfNull(decide);
        return async commit =>
        {
            await decide(commit).ConfigureAwait(false);
            return true;
        };
    }

    private async Task<CommitResult> SendAsync(AtomicCommit commit, string? requestId, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(commit);
        commit.RequireOwnedByCaller();
        commit.Draft.RequireChecked(Calls);
        return await CommitCall.SendAsync(Calls, commit.Draft, requestId, cancellation).ConfigureAwait(false);
    }

    private async Task<(CommitResult Commit, TResult Result)> CommitOnceAsync<TResult>(
        string requestId, Func<AtomicCommit, Task<TResult>> decide, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(decide);
        using var runner = new RequestRunner<TResult>(Calls.Pinned(), decide, cancellation) { RequestId = RequestIds.Checked(requestId) };
        return (await runner.RunOnceAsync().ConfigureAwait(false), runner.Result);
    }
}
