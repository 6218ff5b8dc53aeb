using ActorCluster.Contracts;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using Akka.Actor;

namespace ActorCluster.Background;

/// <summary>
/// Runs all background work of a replica. It starts and cancels the tasks as the replica's role changes, and passes on the log's
/// notifications. Its timers are those of the actor system's scheduler: a seeded run drives them, and a test's clock does not. Thread-safe.
/// </summary>
internal sealed class BackgroundRunner
{
    /// <summary>A thousand webhooks can fail for one reason.</summary>
    private const int MaxWarnings = 10;

    /// <summary>A run may be waiting for an actor that has stopped.</summary>
    private static readonly TimeSpan LastRunTimeout = TimeSpan.FromSeconds(2);

    private readonly LogScope _scope;
    private readonly INodeDisk _disk;
    private readonly Func<bool> _isPaused;
    private readonly IActorRef _listener;
    private readonly Lock _gate = new();
    private readonly List<RunningTask> _tasks = [];
    private readonly List<RunningTask> _members = [];
    private readonly Dictionary<TaskRole, CancellationTokenSource> _roles = [];
    private volatile Action<object>? _handlers;
    private Term? _ledTerm;
    private Term? _workedTerm;
    private volatile bool _isServing;

    public BackgroundRunner(LogScope scope, INodeDisk disk, Func<bool> isPaused)
    {
        _scope = scope;
        _disk = disk;
        _isPaused = isPaused;
        _listener = scope.ActorOf(Props.Create<Listener>(this), "background");
        On<TaskRole>(Reach);
        On<LeadershipChanged>(Follow);
        On<PauseChanged>(_ => FollowPause());
        On<StateReplaced>(_ => LeadAgain());
    }

    /// <summary>
    /// Whether the application's work must wait: the space is paused, or the replica does not serve yet and so cannot know.
    /// <see cref="PauseChanged"/> follows each change.
    /// </summary>
    public bool HoldsWork => !_isServing || _isPaused();

    private RunningTask[] All
    {
        get
        {
            lock (_gate)
            {
                return [.. _tasks, .. _members];
            }
        }
    }

    /// <summary>Lets the tasks begin. Called once, when all features have started.</summary>
    public void Start(Task whenServing)
    {
        _listener.Tell(TaskRole.Replica, ActorRefs.NoSender);
        whenServing.PipeTo(_listener, useConfigureAwait: true, success: () => TaskRole.ServingReplica);
    }

    /// <summary>Declares a task for the rest of the replica's life.</summary>
    public RunningTask Add(BackgroundTask task)
    {
        var running = new RunningTask(task, _scope, _disk);
        lock (_gate)
        {
            _tasks.Add(running);
            if (_roles.TryGetValue(task.Role, out var role))
            {
                running.Begin(role.Token);
            }
        }

        return running;
    }

    /// <summary>Calls a handler for each notification of a type. All handlers of a replica share one actor, so none may block.</summary>
    public void On<T>(Action<T> handle)
        where T : notnull
    {
        lock (_gate)
        {
            _handlers += message =>
            {
                if (message is T notification)
                {
                    handle(notification);
                }
            };
        }

        _scope.Events.Subscribe(_listener, typeof(T));
    }

    /// <summary>After the actors have stopped, waits for the last runs of the tasks that change files.</summary>
    public async Task WhenFilesRestAsync(TimeProvider time)
    {
        var ended = Task.WhenAll(All.Where(task => task.Declaration.ChangesFiles).Select(task => task.WhenEnded));
        if (!ended.IsCompleted)
        {
            await Task.WhenAny(ended, Task.Delay(LastRunTimeout, time));
        }
    }

    /// <summary>Names the tasks that keep failing.</summary>
    public IEnumerable<string> Warnings(bool withCauses) =>
        All.Select(task => task.Warning(withCauses)).OfType<string>().Distinct().Take(MaxWarnings);

    /// <summary>For a test's clock: runs each task that follows it, and returns when their next work is due.</summary>
    public async Task<(string Name, long DueUnixMs)[]> RunForTestClockAsync()
    {
        List<(string, long)> due = [];
        foreach (var task in All.Where(each => each.Declaration.FollowsTestClock && !IsPaused(each.Declaration)))
        {
            due.Add((task.Declaration.Name, (await task.RunNowAsync()).DueUnixMs));
        }

        return [.. due];
    }

    /// <summary>Lists a member of a <see cref="TaskGroup{TKey}"/>, which begins and cancels it.</summary>
    public RunningTask AddMember(BackgroundTask task)
    {
        var member = new RunningTask(task, _scope, _disk);
        lock (_gate)
        {
            _members.Add(member);
        }

        return member;
    }

    public void RemoveMember(RunningTask member)
    {
        lock (_gate)
        {
            _members.Remove(member);
        }
    }

    private bool IsPaused(BackgroundTask task) => task.Role == TaskRole.Leader && _isPaused();

    private void Reach(TaskRole role)
    {
        Enter(role);
        if (role == TaskRole.ServingReplica)
        {
            _isServing = true;
            _scope.Events.Publish(new PauseChanged());
        }
    }

    private void Follow(LeadershipChanged changed)
    {
        ChangeTerm(TaskRole.LeaderEvenIfPaused, ref _ledTerm, changed.IsSelf ? changed.Term : null);
        FollowPause();
    }

    private void FollowPause() => ChangeTerm(TaskRole.Leader, ref _workedTerm, HoldsWork ? null : _ledTerm);

    /// <summary>A leader that a snapshot has repaired missed notifications, so its tasks begin again as they do in a new term.</summary>
    private void LeadAgain()
    {
        Restart(TaskRole.LeaderEvenIfPaused, _ledTerm);
        Restart(TaskRole.Leader, _workedTerm);
    }

    private void Restart(TaskRole role, Term? term)
    {
        Leave(role);
        if (term is not null)
        {
            Enter(role);
        }
    }

    private void ChangeTerm(TaskRole role, ref Term? current, Term? next)
    {
        if (next != current)
        {
            current = next;
            Restart(role, next);
        }
    }

    private void Enter(TaskRole role)
    {
        lock (_gate)
        {
            var lifetime = _roles[role] = new CancellationTokenSource();
            _tasks.FindAll(each => each.Declaration.Role == role).ForEach(each => each.Begin(lifetime.Token));
        }
    }

    private void Leave(TaskRole role)
    {
        CancellationTokenSource? lifetime;
        lock (_gate)
        {
            _roles.Remove(role, out lifetime);
        }

        // Cancellation runs the tasks' callbacks, so it happens outside the lock.
        lifetime?.Cancel();
    }

    private sealed class Listener(BackgroundRunner runner) : UntypedActor
    {
        protected override void OnReceive(object message) => runner._handlers?.Invoke(message);

        protected override void PreRestart(Exception reason, object message)
        {
            // A handler has thrown, which the supervisor logs. The base class would call PostStop, and so end all tasks.
        }

        protected override void PostStop() => Array.ForEach(Enum.GetValues<TaskRole>(), runner.Leave);
    }
}
