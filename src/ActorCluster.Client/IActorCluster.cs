using ActorCluster.Client.Administration;

namespace ActorCluster.Client;

/// <summary>
/// The API of a cluster. <c>AddActorCluster()</c> provides it from a node in this process, and <c>AddActorClusterClient()</c> over the
/// network. One instance serves all threads, and follows their <see cref="SpaceScope"/>.
/// </summary>
/// <remarks>
/// A failed call throws <see cref="ActorClusterException"/>. Its subclass <see cref="OutcomeUnknownException"/> means that a write may
/// have been applied; any other means that it was not. A canceled write may have been applied too.
/// </remarks>
public interface IActorCluster
{
    /// <summary>Keys and values.</summary>
    IKeysClient Keys { get; }

    /// <summary>Keys that disappear when their owner does.</summary>
    ILeasesClient Leases { get; }

    /// <summary>Locks across processes.</summary>
    ILocksClient Locks { get; }

    /// <summary>Leader elections among an application's processes.</summary>
    IElectionsClient Elections { get; }

    /// <summary>Events and consumer groups.</summary>
    ITopicsClient Topics { get; }

    /// <summary>The events of single keys, with versions: event sourcing.</summary>
    IStreamsClient Streams { get; }

    /// <summary>Sagas.</summary>
    ISagasClient Sagas { get; }

    /// <summary>Workflows, sagas and events at given times.</summary>
    ISchedulesClient Schedules { get; }

    /// <summary>Topics that start or signal workflows.</summary>
    IWorkflowSubscriptionsClient WorkflowSubscriptions { get; }

    /// <summary>Single keys without a leader.</summary>
    IRegistersClient Registers { get; }

    /// <summary>Counters, flags, sets and maps that a node reads and writes also if it is cut off from the others.</summary>
    ISharedClient Shared { get; }

    /// <summary>Queries with parameters, and the control of read models.</summary>
    IReadModelsClient ReadModels { get; }

    /// <summary>The members, their status and the leader.</summary>
    IMembersClient Members { get; }

    /// <summary>Authentication, users and roles.</summary>
    IAuthClient Auth { get; }

    /// <summary>Backups.</summary>
    IBackupsClient Backups { get; }

    /// <summary>The state and the control of the nodes' circuit breakers.</summary>
    IBreakersClient Breakers { get; }

    /// <summary>Creates, lists and deletes spaces, and forwards events between them.</summary>
    ISpacesClient Spaces { get; }

    /// <summary>The same API for one space, whatever the scope is. It shares this one's connections, and ends with it.</summary>
    /// <param name="name">The space, or "default".</param>
    /// <exception cref="FormatException">No space can have this name.</exception>
    IActorCluster InSpace(string name);

    /// <summary>
    /// Checks conditions, writes keys, publishes events and starts sagas and workflows in one log entry, or does nothing. If it has events
    /// and each has a message ID, it is retried after a lost response, and takes effect once within the topics' duplicate window.
    /// </summary>
    /// <exception cref="ActorClusterException">
    /// Nothing was changed. The code is <see cref="ErrorCodes.Conflict"/> if a condition failed, or an ID is known with other content.
    /// </exception>
    /// <exception cref="OutcomeUnknownException">The commit may have been applied, as a whole.</exception>
    Task<CommitResult> CommitAsync(AtomicCommit commit, CancellationToken cancellationToken = default);

    /// <summary>
    /// Runs a function that decides on aggregates with <c>commit.UpdateAsync</c>, and applies all that it adds to the commit in one log
    /// entry. If another writer came first, the function runs again with a new commit, up to 100 times. If it throws, nothing is changed.
    /// </summary>
    /// <param name="decide">Fills the commit. It must have no other effect, because it can run several times.</param>
    /// <param name="cancellationToken">Gives up. The commit may be applied nevertheless.</param>
    /// <exception cref="ActorClusterException">
    /// Nothing was changed. The code is <see cref="ErrorCodes.Conflict"/> if a condition stays false, or other writers always came first.
    /// </exception>
    /// <exception cref="OutcomeUnknownException">The commit may have been applied, as a whole.</exception>
    Task CommitAsync(Func<AtomicCommit, Task> decide, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot run a function's commit");

    /// <inheritdoc cref="CommitAsync(Func{AtomicCommit, Task}, CancellationToken)"/>
    /// <returns>The result of the run whose commit was applied.</returns>
    Task<TResult> CommitAsync<TResult>(Func<AtomicCommit, Task<TResult>> decide, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot run a function's commit");

    /// <summary>
    /// Applies a commit once for each <paramref name="requestId"/>. For seven days, a repeat changes nothing, whatever its content and its
    /// conditions, and its result has <see cref="CommitResult.IsRepeat"/>. A commit that has failed is not remembered.
    /// </summary>
    /// <param name="requestId">Names the request among all commits of this service and user in the space.</param>
    /// <param name="commit">The commit.</param>
    /// <param name="cancellationToken">Gives up. The commit may be applied nevertheless.</param>
    /// <inheritdoc cref="CommitAsync(AtomicCommit, CancellationToken)" path="/exception"/>
    Task<CommitResult> CommitAsync(string requestId, AtomicCommit commit, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot commit with a request ID");

    /// <summary>
    /// Runs a function's commit once for each <paramref name="requestId"/>. For seven days, a repeat changes nothing and says so, also if
    /// the function would refuse by now. The function may run for a repeat too. A refused request is not remembered.
    /// </summary>
    /// <param name="requestId">Names the request among all commits of this service and user in the space.</param>
    /// <param name="decide">Fills the commit. It must have no other effect, because it can run several times.</param>
    /// <param name="cancellationToken">Gives up. The commit may be applied nevertheless.</param>
    /// <inheritdoc cref="CommitAsync(Func{AtomicCommit, Task}, CancellationToken)" path="/exception"/>
    Task<CommitResult> CommitAsync(string requestId, Func<AtomicCommit, Task> decide, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot commit with a request ID");

    /// <inheritdoc cref="CommitAsync(string, Func{AtomicCommit, Task}, CancellationToken)"/>
    /// <returns>The function's result. A repeat has none, because the cluster keeps only the ID.</returns>
    Task<(bool IsRepeat, TResult? Result)> CommitAsync<TResult>(
        string requestId, Func<AtomicCommit, Task<TResult>> decide, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot commit with a request ID");

    /// <summary>Queries the read models, which are SQL tables of events.</summary>
    /// <param name="sql">One SELECT.</param>
    /// <param name="level">How fresh the answer must be; null: linearizable.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">The query is wrong, or no node can answer it.</exception>
    Task<QueryTable> QueryAsync(string sql, ReadLevel? level = null, CancellationToken cancellationToken = default);
}
