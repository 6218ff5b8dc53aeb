using System.Collections.Concurrent;
using ActorCluster.Background;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Spaces;

/// <summary>Keeps this node's replicas and their folders in line with the plan. Any thread may read; one at a time may tick.</summary>
internal sealed class LocalReplicas
{
    /// <summary>How many sleeping replicas are woken at once to be checked.</summary>
    private const int MaxChecks = 2;

    private readonly ConcurrentDictionary<ulong, HostedSpace> _byGroup = [];
    private readonly ConcurrentDictionary<HostedSpace, bool> _stopping = [];
    private readonly NodeSpaces _spaces;
    private readonly RunningTask _cleaning;
    private readonly ReplicaDisposal _disposal;
    private readonly Lock _admitting = new();
    private readonly List<Task> _retiring = [];
    private readonly IdleCollection _collection = new();
    private (SpacePlan? Plan, bool IsConfirmed) _followed;
    private Dictionary<ulong, Task> _predecessors = [];
    private int _retirements = 1;
    private volatile int _retirementsToClean;
    private int _cleanedRetirements;

    public LocalReplicas(NodeSpaces spaces)
    {
        _spaces = spaces;
        _disposal = new(Root);
        _cleaning = Root.Background.Add(new("the disposal of former replicas", TaskRole.Replica, CleanAsync) { First = NextRun.WhenWoken });
    }

    public IEnumerable<HostedSpace> All => _byGroup.Select(each => each.Value);

    /// <summary>Whether no folder waits for its deletion.</summary>
    public bool IsClean => Volatile.Read(ref _cleanedRetirements) == _retirements;

    /// <summary>Whether <see cref="All"/> comes from a confirmed plan. Only for the thread that ticks.</summary>
    public bool FollowsConfirmedPlan => _followed.IsConfirmed;

    private Replica Root => _spaces.Root;

    public HostedSpace? Find(ulong group) => _byGroup.TryGetValue(group, out var hosted) ? hosted : null;

    /// <summary>Whether this node holds a replica of a group, or is still stopping one.</summary>
    public bool MayRun(ulong group) => Find(group) is not null || _stopping.Keys.Any(hosted => hosted.Folder.Group == group);

    /// <summary>Why a replica's group may have been replaced, so that it must not start; null if it may.</summary>
    public string? FenceOf(Space space)
    {
        var isConfirmed = _spaces.Plan.IsConfirmed;
        if (!_spaces.Plan.HasGroupOf(space))
        {
            return "the space was deleted, restored or rebuilt";
        }

        var others = space.Layout.All.Where(seat => seat.Node != Root.Name);
        return isConfirmed || GroupFence.AllowsUnconfirmedStart([.. others.Select(WitnessAt)])
            ? null
            : "since its start, this node has reached neither the default space's majority nor all nodes of this space, "
                + "so it cannot tell whether the space was rebuilt meanwhile";

        GroupWitness WitnessAt(Seat seat) => _spaces.Beats.WitnessOf(seat.Node, space.Layout.Group);
    }

    /// <summary>Gives a replica its <see cref="HostedSpace.Room"/>, or returns why there is none and has idle ones sleep.</summary>
    public string? Admit(HostedSpace waking, long stateBytes)
    {
        lock (_admitting)
        {
            List<(ReplicaRoom, bool)> others =
            [
                .. from hosted in All
                   let reserved = hosted.Room
                   where reserved is not null
                   select (reserved, hosted.Replica?.View.Counts is null),
            ];
            var room = ReplicaRoom.For(stateBytes, others.Count, OpenFiles.ForSpaces);
            if (room.ProblemBeside(others, Root.View.HeapBudget, OpenFiles.ForSpaces) is { } problem)
            {
                All.ToList().ForEach(hosted => hosted.Sleep.GiveWay());
                return problem;
            }

            waking.Room = room;
            return null;
        }
    }

    public void Tick(CancellationToken lifetime)
    {
        var isConfirmed = _spaces.Plan.IsConfirmed;
        if (_followed.Plan != _spaces.Plan.Current || _followed.IsConfirmed != isConfirmed)
        {
            _followed = (_spaces.Plan.Current, isConfirmed);
            Follow(_followed.Plan, isConfirmed, lifetime);
        }

        var checks = All.Count(hosted => hosted is { Sleep.IsChecking: true, Replica: not null } or { Shortage: not null });
        foreach (var hosted in All)
        {
            if (hosted is { Sleep.IsCheckDue: true, Replica: null } && checks++ < MaxChecks)
            {
                hosted.Sleep.BeginCheck();
            }

            hosted.Tick();
        }

        _collection.Tick(All, Root.Log.NowMs);
        if (_retiring.Find(task => task.IsFaulted) is { } failed)
        {
            _retiring.Remove(failed);
            throw failed.Exception!;
        }

        _retiring.RemoveAll(task => task.IsCompletedSuccessfully);
        if (isConfirmed && _retiring.Count == 0 && (!IsClean || _disposal.HasMoreToDelete))
        {
            _retirementsToClean = _retirements;
            _cleaning.Wake();
        }
    }

    public Task RetireAllAsync() => Task.WhenAll([.. _retiring, .. All.Select(hosted => hosted.RetireAsync())]);

    private void Follow(SpacePlan plan, bool isConfirmed, CancellationToken lifetime)
    {
        var held = plan.Spaces.Where(space => space.Layout.Cluster == Root.ClusterId && space.Layout.At(Root.Name) is not null)
            .ToDictionary(space => space.Layout.Group, space => (Space: space, Folder: FolderOf(space, space.Layout.At(Root.Name)!.Value)));
        _predecessors = _predecessors.Where(each => !each.Value.IsCompleted).ToDictionary();
        foreach (var (group, hosted) in _byGroup)
        {
            var (space, folder) = held.GetValueOrDefault(group);
            _retirements += folder != hosted.Folder || space.Layout.Leaving.Count < hosted.Space.Layout.Leaving.Count ? 1 : 0;
            if (folder == hosted.Folder)
            {
                hosted.Space = space;
            }
            else
            {
                if (plan.Deleted.Contains(hosted.Space.Name) || plan.Find(hosted.Space.Name)?.Id > hosted.Space.Id)
                {
                    _disposal.NoteDeleted(group);
                }

                _stopping[hosted] = true;
                _byGroup.TryRemove(group, out _);
                _retiring.Add(_predecessors[group] = RetireAsync(hosted));
            }
        }

        foreach (var (group, (space, folder)) in held.Where(each => Find(each.Key) is null && (isConfirmed || each.Value.Folder.IsLive)))
        {
            _byGroup[group] = new(_spaces, space, folder, _predecessors.GetValueOrDefault(group, Task.CompletedTask), lifetime);
        }
    }

    /// <summary>A restarted node may have an older plan, so the folder records the retirement until it is disposed of.</summary>
    private async Task RetireAsync(HostedSpace hosted)
    {
        await hosted.RetireAsync();
        try
        {
            if (_spaces.Plan.IsConfirmed && !_spaces.Plan.HasGroupOf(hosted.Space))
            {
                await Root.Environment.Disk.RunAsync(() =>
                {
                    hosted.Folder.MarkRetired();
                    return Task.CompletedTask;
                });
            }
        }
        finally
        {
            _stopping.TryRemove(hosted, out _);
        }
    }

    /// <summary>Lists the folders before it reads the plan, so a folder that the plan lacks is older than the plan.</summary>
    private async Task<NextRun> CleanAsync(CancellationToken cancellation)
    {
        var retirements = _retirementsToClean;
        if (ReplicaFolder.AllIn(Root.Settings.DataDirectory) is [_, ..] folders)
        {
            var running = All.Select(hosted => hosted.Folder).ToList();
            var plan = await _spaces.Plan.ReadAsync(Consistency.Linearizable, cancellation);
            var planned =
                from space in plan.Spaces
                from seat in space.Layout.All
                where seat.Node == Root.Name
                select FolderOf(space, seat);
            await _disposal.RunAsync(folders.Except(planned).Except(running), plan);
        }

        Volatile.Write(ref _cleanedRetirements, retirements);
        return NextRun.WhenWoken;
    }

    private ReplicaFolder FolderOf(Space space, Seat seat) => ReplicaFolder.Of(Root.Settings.DataDirectory, space, seat);
}
