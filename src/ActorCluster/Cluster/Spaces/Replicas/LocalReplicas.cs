using System.Collections.Concurrent;
using ActorCluster.Background;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Spaces;

/// <summary>Keeps this node's replicas and their folders in line with the plan. Any thread may read; one at a time may tick.</summary>
internal sealed class LocalReplicas
{
    /// <summary>How many sleeping replicas are woken at once to be checked.</summary>
    private const int MaxChecks = 2;

    private readonly ConcurrentDictionary<ulong, SpaceReplica> _byGroup = [];
    private readonly NodeSpaces _spaces;
    private readonly RunningTask _cleaning;
    private readonly ReplicaDisposal _disposal;
    private readonly Lock _admitting = new();
    private readonly List<Task> _retiring = [];
    private readonly IdleCollection _collection = new();
    private (SpacePlan? Plan, bool IsConfirmed) _followed;
    private int _retirements = 1;
    private volatile int _retirementsToClean;
    private int _cleanedRetirements;

    public LocalReplicas(NodeSpaces spaces)
    {
        _spaces = spaces;
        _disposal = new(Root);
        _cleaning = Root.Background.Add(new("the disposal of former replicas", TaskRole.Replica, CleanAsync) { First = NextRun.WhenWoken });
    }

    public IEnumerable<SpaceReplica> All => _byGroup.Select(each => each.Value);

    /// <summary>Whether no folder waits for its deletion.</summary>
    public bool IsClean => Volatile.Read(ref _cleanedRetirements) == _retirements;

    private Replica Root => _spaces.Root;

    public SpaceReplica? Find(ulong group) => _byGroup.TryGetValue(group, out var replica) ? replica : null;

    /// <summary>Gives a replica its <see cref="SpaceReplica.Room"/>, or returns why there is none and has idle ones sleep.</summary>
    public string? Admit(SpaceReplica waking, long stateBytes)
    {
        lock (_admitting)
        {
            List<(ReplicaRoom, bool)> others =
            [
                .. from replica in All
                   let reserved = replica.Room
                   where reserved is not null
                   select (reserved, replica.Node?.View.Counts is null),
            ];
            var room = ReplicaRoom.For(stateBytes, others.Count, OpenFiles.ForSpaces);
            if (room.ProblemBeside(others, Root.View.HeapBudget, OpenFiles.ForSpaces) is { } problem)
            {
                All.ToList().ForEach(replica => replica.Sleep.GiveWay());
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

        var checks = All.Count(replica => replica is { Sleep.IsChecking: true, Node: not null } or { Shortage: not null });
        foreach (var replica in All)
        {
            if (replica is { Sleep.IsCheckDue: true, Node: null } && checks++ < MaxChecks)
            {
                replica.Sleep.BeginCheck();
            }

            replica.Tick();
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

    public Task RetireAllAsync() => Task.WhenAll([.. _retiring, .. All.Select(replica => replica.RetireAsync())]);

    private void Follow(SpacePlan plan, bool isConfirmed, CancellationToken lifetime)
    {
        var held = plan.Spaces.Where(space => space.Layout.Cluster == Root.ClusterId && space.Layout.At(Root.Name) is not null)
            .ToDictionary(space => space.Layout.Group, space => (Space: space, Folder: FolderOf(space, space.Layout.At(Root.Name)!.Value)));
        Dictionary<ulong, Task> stopping = [];
        foreach (var (group, replica) in _byGroup)
        {
            var (space, folder) = held.GetValueOrDefault(group);
            _retirements += folder != replica.Folder || space.Layout.Leaving.Count < replica.Space.Layout.Leaving.Count ? 1 : 0;
            if (folder == replica.Folder)
            {
                replica.Space = space;
            }
            else
            {
                if (plan.Deleted.Contains(replica.Space.Name) || plan.Find(replica.Space.Name)?.Id > replica.Space.Id)
                {
                    _disposal.NoteDeleted(group);
                }

                _byGroup.TryRemove(group, out _);
                _retiring.Add(stopping[group] = replica.RetireAsync());
            }
        }

        foreach (var (group, (space, folder)) in held.Where(each => Find(each.Key) is null && (isConfirmed || each.Value.Folder.Exists)))
        {
            _byGroup[group] = new(_spaces, space, folder, stopping.GetValueOrDefault(group, Task.CompletedTask), lifetime);
        }
    }

    /// <summary>Lists the folders before it reads the plan, so a folder that the plan lacks is older than the plan.</summary>
    private async Task<NextRun> CleanAsync(CancellationToken cancellation)
    {
        var retirements = _retirementsToClean;
        if (ReplicaFolder.AllIn(Root.Settings.DataDirectory) is [_, ..] folders)
        {
            var running = All.Select(replica => replica.Folder).ToList();
            var plan = await _spaces.Plan.ReadAsync(Consistency.Linearizable, cancellation);
            var planned =
                from space in plan.Spaces
                from replica in space.Layout.All
                where replica.Node == Root.Name
                select FolderOf(space, replica);
            await _disposal.RunAsync(folders.Except(planned).Except(running), plan);
        }

        Volatile.Write(ref _cleanedRetirements, retirements);
        return NextRun.WhenWoken;
    }

    private ReplicaFolder FolderOf(Space space, Seat replica) => ReplicaFolder.Of(Root.Settings.DataDirectory, space, replica);
}
