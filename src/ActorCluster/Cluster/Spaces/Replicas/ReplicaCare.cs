using ActorCluster.Background;

namespace ActorCluster.Spaces.Replicas;

/// <summary>Gives each replica that needs care a task of its own, and has sleeping ones checked. For the thread that ticks.</summary>
internal sealed class ReplicaCare(HostedSpaces held, ReplicaReplacement replacement, BackgroundRunner runner, TimeProvider time)
{
    /// <summary>How many sleeping replicas are woken at once to be checked.</summary>
    private const int MaxChecks = 2;

    private readonly Dictionary<HostedSpace, (RunningTask Task, CancellationTokenSource Stop)> _tasks = [];
    private readonly IdleCollection _collection = new();

    public void Tick(CancellationToken lifetime)
    {
        var checks = held.All.Count(hosted => hosted is { Sleep.IsChecking: true, Replica: not null } or { Shortage: not null });
        foreach (var hosted in held.All)
        {
            if (hosted is { Sleep.IsCheckDue: true, Replica: null } && checks++ < MaxChecks)
            {
                hosted.Sleep.BeginCheck();
            }

            if (hosted.NeedsCare)
            {
                TaskOf(hosted, lifetime).Wake();
            }
        }

        _collection.Tick(held.All, time.NowMs);
    }

    public void End(HostedSpace retired)
    {
        if (_tasks.Remove(retired, out var care))
        {
            care.Stop.Cancel();
            care.Stop.Dispose();
            runner.RemoveMember(care.Task);
        }
    }

    private RunningTask TaskOf(HostedSpace hosted, CancellationToken lifetime)
    {
        if (!_tasks.TryGetValue(hosted, out var care))
        {
            var task = runner.AddMember(
                new("the care of space", TaskRole.Replica, _ => hosted.CareAsync(replacement)) { Subject = $"'{hosted.Space.Name}'" });
            _tasks[hosted] = care = (task, CancellationTokenSource.CreateLinkedTokenSource(lifetime));
            task.Begin(care.Stop.Token);
        }

        return care.Task;
    }
}
