using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Services;

namespace ActorCluster.Workflows;

/// <summary>
/// The calls of one space that wait behind open circuits. The circuits are in the log, so the node adds them to the reports of their
/// instances, whatever release those run. Any thread may read; one thread polls.
/// </summary>
/// <param name="service">The space's workflows.</param>
/// <param name="board">The node's board, which starts after the workflows.</param>
/// <param name="leads">Whether this node leads the space.</param>
internal sealed class HeldCalls(WorkflowService service, Func<ServiceBoard> board, Func<bool> leads)
{
    private readonly Lock _gate = new();
    private IReadOnlyList<GuardedActivity> _logged = [];
    private volatile IReadOnlyList<GuardedActivity> _held = [];
    private volatile Dictionary<string, Retries> _retries = [];
    private Dictionary<string, Retries> _scanned = [];
    private bool _isStopped;

    public IReadOnlyList<GuardedActivity> All => _held;

    /// <summary>The instances that keep retrying an activity whose calls are held. They need no second warning.</summary>
    public int Retrying => _held.Sum(activity => _retries.GetValueOrDefault(activity.Name).Instances);

    public async Task ReadAsync(CancellationToken cancellation) =>
        _logged = (await service.AskAsync<GuardedActivities>(new GuardedActivitiesQuery(), Consistency.Local, cancellation)).Activities;

    /// <summary>Takes a page of the scan for instances that keep retrying. Only their histories show a pause before a retry.</summary>
    public void AddPage(WorkflowPage page, bool isFirst)
    {
        _scanned = isFirst ? new(StringComparer.OrdinalIgnoreCase) : _scanned;
        foreach (var wait in page.Workflows.Select(each => each.Waits[0]).Where(wait => wait.Activity is not null))
        {
            var (instances, pausing) = _scanned.GetValueOrDefault(wait.Activity!);
            _scanned[wait.Activity!] = new(instances + 1, pausing + (wait.Kind == WaitKind.Retry ? 1 : 0));
        }

        if (page.Next is null || _scanned.Values.Sum(each => each.Instances) > _retries.Values.Sum(each => each.Instances))
        {
            _retries = new(_scanned, StringComparer.OrdinalIgnoreCase);
        }
    }

    /// <summary>A call between two attempts counts too, or the warning of a quiet service would come and go with each probe.</summary>
    public void Publish()
    {
        var all = _logged.Select(each => each.WithMore(each.IsStopped ? _retries.GetValueOrDefault(each.Name).Pausing : 0)).ToList();
        lock (_gate)
        {
            all = _isStopped || service.IsPaused() ? [] : all;
            _held = all.FindAll(activity => activity.Waiting > 0);
            board().SetCircuits(service.Space, all);
        }
    }

    /// <summary>The replica stops, but the node's board outlives it.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
            board().SetCircuits(service.Space, []);
        }
    }

    /// <summary>Only the leader warns: members count at different moments, and would each add a line with another number.</summary>
    public IEnumerable<Concern> Warnings(bool withCauses) => Concern.FirstFew(
        from activity in leads() ? _held : []
        let view = activity.Circuits.Any(circuit => board().Knows(circuit.Breaker.Instance)) ? "services" : "breakers"
        select new Concern(CircuitText.Held(activity, withCauses), view)
        {
            Kind = "circuit",
            Detailed = CircuitText.Held(activity, withCauses: true),
        },
        more => new($"calls of {PlainText.Count(more, "more activity", "more activities")} wait behind open circuits", "breakers"));

    private readonly record struct Retries(int Instances, int Pausing);
}
