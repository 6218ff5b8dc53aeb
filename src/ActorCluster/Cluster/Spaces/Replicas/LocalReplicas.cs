using System.Collections.Concurrent;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Spaces;

/// <summary>Keeps this node's replicas and their folders in line with the plan. Any thread may read; one at a time may tick.</summary>
internal sealed class LocalReplicas(NodeSpaces spaces)
{
    /// <summary>How many sleeping replicas are woken at once to be checked.</summary>
    private const int MaxChecks = 2;

    private readonly ConcurrentDictionary<ulong, SpaceReplica> _byGroup = [];
    private readonly Chore _cleaning = new("Disposing of the replicas that this node no longer holds", spaces.Root.System.Log);
    private readonly ReplicaDisposal _disposal = new(spaces.Root);
    private readonly Lock _admitting = new();
    private readonly List<Task> _retiring = [];
    private readonly IdleCollection _collection = new();
    private (SpacePlan? Plan, bool IsConfirmed) _followed;
    private int _retirements = 1;
    private int _cleanedRetirements;

    public IEnumerable<SpaceReplica> All => _byGroup.Select(each => each.Value);

    /// <summary>Whether no folder waits for its deletion.</summary>
    public bool IsClean => Volatile.Read(ref _cleanedRetirements) == _retirements;

    private Replica Root => spaces.Root;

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

    public void Tick()
    {
        var isConfirmed = spaces.Plan.IsConfirmed;
        if (_followed.Plan != spaces.Plan.Current || _followed.IsConfirmed != isConfirmed)
        {
            _followed = (spaces.Plan.Current, isConfirmed);
            Follow(_followed.Plan, isConfirmed);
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

        _collection.Tick(All);
        _retiring.RemoveAll(task => task.IsCompleted);
        if (isConfirmed && _retiring.Count == 0 && (!IsClean || _disposal.HasMoreToDelete))
        {
            var retirements = _retirements;
            _cleaning.Begin(() => CleanAsync(retirements));
        }
    }

    public Task RetireAllAsync() => Task.WhenAll([.. _retiring, .. All.Select(replica => replica.RetireAsync())]);

    private void Follow(SpacePlan plan, bool isConfirmed)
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
            _byGroup[group] = new(spaces, space, folder, stopping.GetValueOrDefault(group, Task.CompletedTask));
        }
    }

    /// <summary>Lists the folders before it reads the plan, so a folder that the plan lacks is older than the plan.</summary>
    private async Task CleanAsync(int retirements)
    {
        if (ReplicaFolder.AllIn(Root.Settings.DataDirectory) is [_, ..] folders)
        {
            var running = All.Select(replica => replica.Folder).ToList();
            var plan = await spaces.Plan.ReadAsync(Consistency.Linearizable);
            var planned =
                from space in plan.Spaces
                from replica in space.Layout.All
                where replica.Node == Root.Name
                select FolderOf(space, replica);
            await _disposal.RunAsync(folders.Except(planned).Except(running), plan);
        }

        Volatile.Write(ref _cleanedRetirements, retirements);
    }

    private ReplicaFolder FolderOf(Space space, Seat replica) => ReplicaFolder.Of(Root.Settings.DataDirectory, space, replica);
}
