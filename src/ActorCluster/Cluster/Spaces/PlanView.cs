using ActorCluster.Background;
using ActorCluster.Client.Administration;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;

namespace ActorCluster.Spaces;

/// <summary>This node's copy of the plan in the default log, and the way to change it. Thread-safe.</summary>
internal sealed class PlanView(IReplica log, ReplicaGroup cluster, Task whenServing, TimeProvider time)
{
    private readonly Lock _gate = new();
    private volatile SpacePlan _current = SpacePlan.Empty;
    private volatile bool _isConfirmed;
    private long _applied = -1;

    public SpacePlan Current => _current;

    /// <summary>Whether the copy is newer than this process. Until then it may have spaces that were deleted long ago.</summary>
    public bool IsConfirmed => _isConfirmed;

    /// <summary>Whether the group was founded in this cluster, and so takes requests.</summary>
    public bool IsServed(Layout layout) => layout.IsServedIn(cluster.ClusterId);

    public bool HasGroupOf(Space space) => _current.Find(space.Name)?.Layout.Group == space.Layout.Group;

    /// <summary>Keeps the copy up to date, and calls <paramref name="follow"/> after each reading.</summary>
    public void Watch(BackgroundRunner runner, Action follow)
    {
        var reading = runner.Add(new("the reading of the spaces' plan", TaskRole.Replica, async cancellation =>
        {
            await ReadAsync(Consistency.Local, cancellation);
            follow();
            return NextRun.WhenWoken;
        }));
        runner.Add(BackgroundTask.Once("the confirming of the spaces' plan", TaskRole.ServingReplica, reading.Wake));
        runner.On<PlanChanged>(_ => reading.Wake());
        runner.On<StateReplaced>(_ => reading.Wake());
    }

    /// <exception cref="ReadUnavailableException">The default log cannot be read at this level.</exception>
    public async Task<SpacePlan> ReadAsync(Consistency level, CancellationToken cancellation = default)
    {
        var confirms = level != Consistency.Local || whenServing.IsCompletedSuccessfully;
        var answer = await log.ReadAsync(new SpacePlanQuery(), level, cancellation);
        lock (_gate)
        {
            if (answer.Applied.Value >= _applied)
            {
                (_current, _applied) = ((SpacePlan)answer.Result!, answer.Applied.Value);
            }

            _isConfirmed |= confirms;
            return _current;
        }
    }

    /// <summary>The space of a name, if it takes requests; null if there is no such space.</summary>
    /// <exception cref="ReadUnavailableException">The space is not ready, or this node cannot tell whether it exists.</exception>
    public async ValueTask<Space?> FindServedAsync(string name, CancellationToken cancellation)
    {
        var space = _current.Find(name) ?? (_isConfirmed ? null : (await ReadAsync(Consistency.Local, cancellation)).Find(name));
        if (space?.Layout.IsServedIn(cluster.ClusterId) != true)
        {
            space = (await ReadAsync(Consistency.Linearizable, cancellation)).Find(name);
        }

        return space?.Layout.IsServedIn(cluster.ClusterId) != false
            ? space
            : throw new ReadUnavailableException($"space '{name}' is being {(space.Layout.HasData ? "restored" : "created")}");
    }

    /// <exception cref="CommandFailedException">The change would be rejected.</exception>
    public async Task CheckAsync(SpaceOperation change, Consistency level, CancellationToken cancellation)
    {
        if ((await log.ReadAsync(new SpaceOperationCheck(change), level, cancellation)).Rejection is { } rejection)
        {
            throw new CommandFailedException(Failures.Of(rejection));
        }
    }

    /// <exception cref="CommandFailedException">The change was rejected, or its outcome is unknown.</exception>
    public Task ChangeAsync(SpaceOperation change, CancellationToken cancellation = default) =>
        ExecuteAsync([SpaceKinds.ToWire(change)], cancellation);

    /// <summary>Changes a space, and in the same entry its pause and its rate limit unless they are null.</summary>
    /// <inheritdoc cref="ChangeAsync"/>
    public Task ChangeWithAsync(SpaceOperation change, bool? isPaused, SpaceRateLimit? limit)
    {
        List<Machine.Wire.Operation> operations = [SpaceKinds.ToWire(change)];
        if (isPaused is { } pauses)
        {
            operations.Add(SpaceKinds.ToWire(new SetPause(change.Name, pauses)));
        }

        if (limit is not null)
        {
            operations.Add(ToWire(change.Name, limit));
        }

        return ExecuteAsync([.. operations], CancellationToken.None);
    }

    /// <inheritdoc cref="ChangeAsync"/>
    public Task SetRateLimitAsync(string space, SpaceRateLimit limit, CancellationToken cancellation) =>
        ExecuteAsync([ToWire(space, limit)], cancellation);

    /// <summary>Pauses or resumes a space, or for null the cluster.</summary>
    /// <inheritdoc cref="ChangeAsync"/>
    public Task PauseAsync(string? space, bool isPaused, CancellationToken cancellation) =>
        ExecuteAsync([SpaceKinds.ToWire(new SetPause(space, isPaused))], cancellation);

    /// <summary>Returns false if the space has changed meanwhile.</summary>
    /// <inheritdoc cref="ChangeAsync"/>
    public async Task<bool> TryPlaceAsync(Space space, Layout next)
    {
        try
        {
            await ChangeAsync(new PlaceSpace(space.Name, space.Id, next));
            return true;
        }
        catch (CommandFailedException failure) when (failure.Code == Machine.Wire.Failure.Types.Code.Conflict)
        {
            return false;
        }
    }

    private static Machine.Wire.Operation ToWire(string space, SpaceRateLimit limit) =>
        WireOperations.Of(new SetRateLimit(space, limit.WritesPerSecond, limit.BytesPerSecond));

    private async Task ExecuteAsync(Machine.Wire.Operation[] operations, CancellationToken cancellation) =>
        (await log.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), operations), cancellation)).EnsureSuccess();
}
