using System.Text.Json;
using ActorCluster.Archive.Handovers;
using ActorCluster.Archive.Objects;
using Xunit;

namespace ActorCluster.Tests.Archive;

/// <summary>The world of <see cref="HandoverSimulationTests"/>. The steps are in a bucket; the rest of the archive is a model.</summary>
internal sealed class SimulatedService
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private const int Steps = 500;
    private const int MaxInstances = 3;

    private readonly List<SimulatedInstance> _instances = [];

    /// <summary>When each object appeared, by the true time, which no instance knows.</summary>
    private readonly Dictionary<string, (HandoverStep Step, TimeSpan At)> _steps = [];

    /// <summary>The instances that were silent for a whole timeout when their successor took over.</summary>
    private readonly HashSet<string> _silent = [];
    private int _depth;
    private int _writes;

    public SimulatedService(int seed, HandoverBug bug)
    {
        Random = new(seed);
        Bug = bug;
        Bucket = new(Random, bug == HandoverBug.UnconditionalWrites ? PlantedBug.UnconditionalWrites : PlantedBug.None);
    }

    public Random Random { get; }

    public HandoverBug Bug { get; }

    public SimulatedBucket Bucket { get; }

    public TimeSpan Now { get; private set; }

    public Production Production { get; set; } = Production.None;

    /// <summary>The uploaded writes of each cluster.</summary>
    public Dictionary<string, HashSet<int>> Archived { get; } = new() { [""] = [] };

    public HashSet<string> Transitions { get; } = [];

    private List<SimulatedInstance> Live => _instances.FindAll(each => each.IsAlive);

    public async Task CheckAsync()
    {
        Bucket.IsFaulty = true;
        Bucket.Meanwhile = () => _depth < 3 && Random.Next(4) == 0 ? StepAsync() : Task.CompletedTask;
        for (var step = 0; step < Steps; step++)
        {
            await StepAsync();
        }

        Bucket.IsFaulty = false;
        Bucket.Meanwhile = () => Task.CompletedTask;
        Bucket.DeliverLateUploads();
        Live.Where(each => each.Id != Production.Cluster || each.IsStopping).ToList().ForEach(each => each.Crash());
        await RunQuietlyAsync();
        if (Live is [var old] && !StepsOf(old.Id).Any(step => step.Stage == HandoverStage.Taken))
        {
            Assert.True(old.TryWrite(++_writes), $"{old.Id} has not resumed");
        }

        var last = Start();
        await RunQuietlyAsync();
        Assert.Equal(last.Id, Production.Cluster);
        Assert.Equal([last], Live.Where(each => each.TakesWrites));
    }

    public bool CancelsStart() => Bucket.IsFaulty && Random.Next(25) == 0;

    private SimulatedInstance Start()
    {
        _instances.Add(new(this, $"c{_instances.Count}"));
        return _instances[^1];
    }

    private async Task RunQuietlyAsync()
    {
        for (var end = Now + (2 * Timeout); Now < end; Now += TimeSpan.FromSeconds(1))
        {
            foreach (var instance in Live)
            {
                instance.AdvanceUpload(succeeds: true);
                await instance.StepAsync();
                Check();
            }
        }
    }

    private async Task StepAsync()
    {
        _depth++;
        var live = Live;
        var instance = live.Count > 0 ? live[Random.Next(live.Count)] : null;
        switch (Random.Next(100))
        {
            case < 5 when live.Count < MaxInstances:
                Start();
                break;
            case >= 5 and < 7:
                instance?.Crash();
                break;
            case 7:
                instance?.Stop();
                break;
            case >= 8 and < 12:
                _instances.Find(each => each.Id == Production.Cluster && !each.IsAlive)?.RestartWithDisk();
                break;
            case >= 12 and < 14:
                Bucket.DeliverLateUploads();
                break;
            case >= 14 and < 26:
                Now += TimeSpan.FromMilliseconds(Random.Next(Random.Next(8) == 0 ? 25_000 : 2000));
                break;
            case >= 26 and < 41:
                instance?.TryWrite(++_writes);
                break;
            case >= 41 and < 56:
                instance?.AdvanceUpload(succeeds: Random.Next(8) > 0);
                break;
            case >= 56 when instance is not null:
                await instance.StepAsync();
                break;
        }

        Check();
        _depth--;
    }

    private IEnumerable<HandoverStep> StepsOf(string cluster) =>
        _steps.Where(each => ClusterOf(each.Key) == cluster).Select(each => each.Value.Step);

    private static string ClusterOf(string name) => name.Split('/') is [var cluster, _, _, _] ? cluster : "";

    /// <summary>An object may have appeared before the time has passed, so call this before each request too.</summary>
    public void NoteNewSteps()
    {
        string? previous = null;
        foreach (var (name, stored) in Bucket.Objects.Count > _steps.Count ? Bucket.Objects : [])
        {
            if (!_steps.ContainsKey(name))
            {
                var step = JsonSerializer.Deserialize<HandoverStep>(stored.Content)!;
                _steps[name] = (step, Now);
                if (previous is not null && ClusterOf(previous) == ClusterOf(name))
                {
                    NoteTransition(ClusterOf(name), _steps[previous].Step, step, Now - _steps[previous].At);
                }
            }

            previous = name;
        }
    }

    private void NoteTransition(string cluster, HandoverStep from, HandoverStep to, TimeSpan silence)
    {
        if (from.Stage == to.Stage && from.Successor == to.Successor)
        {
            return;
        }

        Transitions.Add($"{from.Stage} {to.Stage}");
        if (to.Stage == HandoverStage.Taken && silence >= Timeout && from.Stage is not (HandoverStage.Restoring or HandoverStage.Stopped))
        {
            _silent.Add(from.Stage == HandoverStage.Taken ? from.Successor : cluster);
        }
    }

    private void Check()
    {
        NoteNewSteps();
        foreach (var instance in _instances.Where(each => each.Data is not null && !_silent.Contains(each.Source)))
        {
            var acknowledged = _instances.Find(each => each.Id == instance.Source)?.Data ?? [];
            Assert.True(acknowledged.IsSubsetOf(instance.Data!), $"{instance.Id} lacks an acknowledged write of {instance.Source}");
        }

        // A silent successor may still win the race for production. Then the one that replaced it never becomes ready.
        var writers = Live.FindAll(each => each.TakesWrites && !_silent.Contains(each.Id) && !HasLostRace(each));
        Assert.True(writers.Count <= 1, $"{string.Join(" and ", writers.Select(each => each.Id))} both take writes");
    }

    private bool HasLostRace(SimulatedInstance instance) => _instances.Exists(
        rival => rival != instance && rival.Source == instance.Source && rival.WasProduction && _silent.Contains(rival.Id));
}
