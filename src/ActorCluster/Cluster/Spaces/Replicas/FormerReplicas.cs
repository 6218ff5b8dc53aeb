using ActorCluster.Background;
using ActorCluster.Core;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Spaces.Replicas;

/// <summary>
/// Stops the replicas that the plan no longer gives this node, and then has their folders disposed of. For the thread that ticks.
/// </summary>
internal sealed class FormerReplicas(
    NodeId self, string nodeFolder, PlanView plans, HostedSpaces held, ReplicaDisposal disposal, INodeDisk disk)
{
    private readonly List<Task> _retiring = [];
    private Dictionary<ulong, Task> _predecessors = [];
    private int _retirements = 1;
    private volatile int _retirementsToClean;
    private int _cleanedRetirements;
    private RunningTask? _cleaning;

    /// <summary>Whether no folder waits for its deletion.</summary>
    public bool IsClean => Volatile.Read(ref _cleanedRetirements) == _retirements;

    public void Start(BackgroundRunner runner) =>
        _cleaning = runner.Add(new("the disposal of former replicas", TaskRole.Replica, CleanAsync) { First = NextRun.WhenWoken });

    public Task WhenStopped(ulong group) => _predecessors.GetValueOrDefault(group, Task.CompletedTask);

    public Task WhenAllStopped() => Task.WhenAll(_retiring);

    /// <summary>A replica has left the plan, so this node may have a folder to dispose of.</summary>
    public void NoteRetirement() => _retirements++;

    public void Add(HostedSpace hosted, SpacePlan plan)
    {
        if (plan.Deleted.Contains(hosted.Space.Name) || plan.Find(hosted.Space.Name)?.Id > hosted.Space.Id)
        {
            disposal.NoteDeleted(hosted.Folder.Group);
        }

        NoteRetirement();
        held.BeginRemoval(hosted);
        _predecessors = _predecessors.Where(each => !each.Value.IsCompleted).ToDictionary();
        _retiring.Add(_predecessors[hosted.Folder.Group] = RetireAsync(hosted));
    }

    public void Tick(bool isConfirmed)
    {
        if (_retiring.Find(task => task.IsFaulted) is { } failed)
        {
            _retiring.Remove(failed);
            throw failed.Exception!;
        }

        _retiring.RemoveAll(task => task.IsCompletedSuccessfully);
        if (isConfirmed && _retiring.Count == 0 && (!IsClean || disposal.HasMoreToDelete))
        {
            _retirementsToClean = _retirements;
            _cleaning?.Wake();
        }
    }

    /// <summary>A restarted node may have an older plan, so the folder records the retirement until it is disposed of.</summary>
    private async Task RetireAsync(HostedSpace hosted)
    {
        await hosted.RetireAsync();
        try
        {
            if (plans.IsConfirmed && !plans.HasGroupOf(hosted.Space))
            {
                await disk.RunAsync(() =>
                {
                    hosted.Folder.MarkRetired();
                    return Task.CompletedTask;
                });
            }
        }
        finally
        {
            held.EndRemoval(hosted);
        }
    }

    /// <summary>Lists the folders before it reads the plan, so a folder that the plan lacks is older than the plan.</summary>
    private async Task<NextRun> CleanAsync(CancellationToken cancellation)
    {
        var retirements = _retirementsToClean;
        if (ReplicaFolder.AllIn(nodeFolder) is [_, ..] folders)
        {
            var running = held.All.Select(hosted => hosted.Folder).ToList();
            var plan = await plans.ReadAsync(Consistency.Linearizable, cancellation);
            var planned =
                from space in plan.Spaces
                from seat in space.Layout.All
                where seat.Node == self
                select ReplicaFolder.Of(nodeFolder, space, seat);
            await disposal.RunAsync(folders.Except(planned).Except(running), plan);
        }

        Volatile.Write(ref _cleanedRetirements, retirements);
        return NextRun.WhenWoken;
    }
}
