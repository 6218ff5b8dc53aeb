using ActorCluster.Background;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.Storage;
using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster.Spaces;

/// <summary>A log that stays awake until this is disposed of.</summary>
internal readonly struct ReplicaUse(Replica replica, HostedSpace? hosted) : IDisposable
{
    public Replica Replica => replica;

    public void Dispose() => hosted?.EndUse();
}

/// <summary>
/// This node's replica of a space. It runs while any of the space's nodes wants that, and otherwise sleeps: it is stopped, as by a clean
/// shutdown, so sleeping needs no rule in Raft and costs no memory. Thread-safe.
/// </summary>
/// <param name="spaces">The node's spaces.</param>
/// <param name="space">The space at first.</param>
/// <param name="folder">The replica's files.</param>
/// <param name="predecessor">Completes when this node's earlier replica of the space has stopped.</param>
/// <param name="lifetime">Cancelled when the node stops.</param>
internal sealed class HostedSpace(NodeSpaces spaces, Space space, ReplicaFolder folder, Task predecessor, CancellationToken lifetime)
{
    private static readonly Backoff Restarts = Backoff.OfMilliseconds(1000, 60_000);

    private static readonly TimeSpan RoomPause = TimeSpan.FromMilliseconds(100);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly CancellationTokenSource _retired = CancellationTokenSource.CreateLinkedTokenSource(lifetime);
    private RunningTask? _care;
    private volatile Running? _running;
    private volatile NodeFailure? _failure;
    private volatile bool _isRetired;
    private int _uses;
    private int _isSalvaged;
    private long _stoppedAt;
    private long? _sleptBytes = folder.SleptBytes;
    private long _restartAtMs;
    private int _failures;

    public Space Space { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = space;

    public ReplicaFolder Folder => folder;

    public ReplicaSleep Sleep { get; } = new(spaces.Root, folder);

    /// <summary>Null unless it runs, starts or stops.</summary>
    public ReplicaRoom? Room { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Why the replica must wait, although it is needed; otherwise null.</summary>
    public string? Shortage { get => field is { } problem && IsWantedAnywhere ? problem : null; private set; }

    /// <summary>Null while it sleeps or has failed.</summary>
    public Replica? Replica => _running?.Replica;

    /// <summary>The size that the quota counts; null if it is not known.</summary>
    public long? Bytes => Replica is { WhenServing.IsCompletedSuccessfully: true } replica ? SpaceQuota.SizeOf(replica.View) : _sleptBytes;

    /// <summary>The last entry that it has applied in this process, also while it sleeps.</summary>
    public long Applied => Math.Max(Replica?.View.Machine.Applied.Index.Value ?? 0, Volatile.Read(ref _stoppedAt));

    /// <summary>Null while it sleeps.</summary>
    public ReplicaReport? Report => _failure is { } failure && !IsGivenUp
        ? new("failed", 0, IsServing: false, 0, 0, [failure.What])
        : _running?.Duties.Report();

    public bool IsWanted => !_isRetired && _failure?.Kind != NodeFailureKind.Removed
        && (Volatile.Read(ref _uses) > 0 || Space.Layout.Stage != SpaceStage.Settled || Sleep.IsNeeded(Replica));

    /// <summary>Whether clients' requests should come here. A replica that joins or leaves takes none.</summary>
    public bool Serves => _failure is null && !IsGivenUp
        && (Space.Layout.Stage == SpaceStage.Settled || Replica is { WhenServing.IsCompletedSuccessfully: true });

    private bool IsGivenUp => !Space.Layout.Replicas.Contains(new(spaces.Root.Name, folder.MemberId));

    private bool IsWantedAnywhere => IsWanted || Space.Layout.All.Any(other => spaces.Beats.IsWantedBy(other.Node, Space.Layout.Group));

    /// <summary>Wakes the replica if need be. If the node has no room for it, waits for idle spaces to fall asleep.</summary>
    /// <exception cref="ReadUnavailableException">It cannot run now.</exception>
    public async ValueTask<ReplicaUse> UseAsync()
    {
        await spaces.Pauses.CheckAsync();
        if (!spaces.Plan.HasGroupOf(Space))
        {
            throw new ReadUnavailableException($"space '{Space.Name}' was just deleted, restored or rebuilt: nothing was applied");
        }

        Interlocked.Increment(ref _uses);
        var replica = Replica ?? await WakeAsync();
        var timeout = spaces.Root.Settings.Requests.Timeout;
        for (var left = timeout; replica is null && Shortage is not null && left > RoomPause; left -= RoomPause)
        {
            await Task.Delay(RoomPause, spaces.Root.Log.Time);
            replica = await WakeAsync();
        }

        if (replica is not null)
        {
            return new(replica, this);
        }

        var cause = Shortage is { } shortage ? $"waits: {shortage}" : "has stopped";
        EndUse();
        throw new ReadUnavailableException($"the replica of space '{Space.Name}' at {spaces.Root.Name} {cause}");
    }

    public void EndUse()
    {
        Sleep.NoteUse();
        Interlocked.Decrement(ref _uses);
    }

    /// <summary>Starts, stops or looks after the replica, as it needs. Returns at once.</summary>
    public void Tick()
    {
        if (_running is null && _failure is null && !IsWantedAnywhere)
        {
            return;
        }

        if (_care is null)
        {
            var task = new BackgroundTask("the care of space", TaskRole.Replica, CareAsync) { Subject = $"'{Space.Name}'" };
            _care = spaces.Root.Background.AddMember(task);
            _care.Begin(_retired.Token);
        }

        _care.Wake();
    }

    /// <summary>Stops the replica for good.</summary>
    public async Task RetireAsync()
    {
        _isRetired = true;
        _retired.Cancel();
        _retired.Dispose();
        if (_care is not null)
        {
            spaces.Root.Background.RemoveMember(_care);
        }

        await predecessor;
        await InTurnAsync(() => StopAsync(Interlocked.Exchange(ref _running, null)));
    }

    /// <summary>Stops the replica, and keeps it stopped while its folder is read.</summary>
    /// <exception cref="ReadUnavailableException">Another caller is doing that.</exception>
    public async Task WhileStoppedAsync(Func<Task> salvage)
    {
        if (Interlocked.Exchange(ref _isSalvaged, 1) == 1)
        {
            throw new ReadUnavailableException("another rebuild is reading this replica");
        }

        try
        {
            await InTurnAsync(() => StopAsync(Interlocked.Exchange(ref _running, null)));
            await salvage();
        }
        finally
        {
            Volatile.Write(ref _isSalvaged, 0);
        }
    }

    public async Task<Replica?> WakeAsync()
    {
        await InTurnAsync(async () =>
        {
            if (_running is null && !_isRetired && spaces.Root.Log.NowMs >= _restartAtMs)
            {
                await predecessor;
                await spaces.Root.Environment.Disk.RunAsync(StartAsync);
            }
        });
        return Replica;
    }

    private async Task<NextRun> CareAsync(CancellationToken cancellation)
    {
        if (_running is { Replica: { Fault.Failure: { } failure } failed })
        {
            await InTurnAsync(() => StopAsync(Interlocked.Exchange(ref _running, null)));
            Fail(failed.View.Damage.Fatal is null ? failure : failure with { Kind = NodeFailureKind.Broken });
        }

        if (_failure is { } known && !IsGivenUp && GroupDuties.IsReplaceable(spaces, this, known.Kind))
        {
            if (await spaces.Plan.TryPlaceAsync(Space, Space.Layout.WithoutFailed(new(spaces.Root.Name, folder.MemberId))))
            {
                spaces.Root.System.Log.Warning("This node's replica of space {0} is replaced with a new one.", Space.Name);
            }
        }
        else if (_running is not var (replica, duties))
        {
            await (IsWantedAnywhere ? WakeAsync() : Task.CompletedTask);
        }
        else
        {
            _failure = replica.WhenServing.IsCompletedSuccessfully ? null : _failure;
            await duties.RunOnceAsync();
            await (!IsWantedAnywhere && await Sleep.PrepareAsync(replica) ? InTurnAsync(FallAsleepAsync) : Task.CompletedTask);
        }

        return NextRun.WhenWoken;
    }

    private async Task StartAsync()
    {
        try
        {
            var fence = Volatile.Read(ref _isSalvaged) == 1 ? "the space is being rebuilt" : spaces.Replicas.FenceOf(Space);
            if ((Shortage = fence ?? spaces.Replicas.Admit(this, folder.StateBytes)) is not null)
            {
                return;
            }

            spaces.Announce();
            folder.MarkAwake();
            if (folder.Refusal is { } refusal)
            {
                await ReplicaJournal.CopyIntoAsync(spaces.Root.System, folder);
                Fail(new($"{refusal}. The folder to salvage is {folder.Path}", null, NodeFailureKind.Refused));
                return;
            }

            folder.DeleteJournal();
            var replica = await spaces.Starter.StartAsync(Space, folder, Room!, () => Space.QuotaBytes);
            replica.View.Heap.Set(HeapKind.AwakeSpaces, ReplicaRoom.HeapBytes);
            _running = new(replica, new GroupDuties(spaces, this, replica));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or SettingsException or FormatException
            or InvalidOperationException or ObjectDisposedException or Akka.Actor.AkkaException or System.Data.Common.DbException)
        {
            var level = spaces.Root.Scope.WhenStopped.IsCompleted || _failure is not null ? LogLevel.DebugLevel : LogLevel.ErrorLevel;
            spaces.Root.System.Log.Log(level, cause, "This node's replica of space {0} cannot start.", Space.Name);
            Fail(new($"it cannot start: {cause.Message}", cause, NodeFailureKind.Broken));
        }
    }

    private async Task FallAsleepAsync()
    {
        // A use counts itself before it reads the field, so either this sees it, or it waits for the next turn.
        var running = Interlocked.Exchange(ref _running, null);
        if (Volatile.Read(ref _uses) > 0)
        {
            _running = running;
            return;
        }

        _sleptBytes = running is null ? _sleptBytes : SpaceQuota.SizeOf(running.Replica.View);
        var stateBytes = running?.Replica.View.Heap.Total - ReplicaRoom.HeapBytes;
        await StopAsync(running);
        folder.MarkAsleep(stateBytes ?? 0, _sleptBytes);
    }

    private async Task StopAsync(Running? running)
    {
        if (running is not null)
        {
            running.Replica.Scope.Stop();
            await running.Replica.WhenTerminated;
            Volatile.Write(ref _stoppedAt, running.Replica.View.Machine.Applied.Index.Value);
            Room = null;
        }
    }

    private void Fail(NodeFailure failure)
    {
        _failures = _failure is null ? 1 : _failures + 1;
        var pauseMs = (long)Restarts.After(_failures).TotalMilliseconds;
        _restartAtMs = failure.Kind == NodeFailureKind.Removed ? long.MaxValue : spaces.Root.Log.NowMs + pauseMs;
        _failure = failure;
        Room = null;
    }

    private async Task InTurnAsync(Func<Task> work)
    {
        await _turn.WaitAsync();
        try
        {
            await work();
        }
        finally
        {
            _turn.Release();
        }
    }

    private sealed record Running(Replica Replica, GroupDuties Duties);
}
