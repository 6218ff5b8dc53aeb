using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Contracts;
using ActorCluster.Workflows.Items;

namespace ActorCluster.Workflows.Replay;

/// <summary>
/// Compares the signals of one workflow's instances with a build. A replay cannot tell whether the code will wait for a kept signal later,
/// so such a signal is only listed, unless the contracts show that the previous build has declared it and this one does not.
/// </summary>
internal sealed class SignalCheck
{
    private readonly HashSet<string> _declared;
    private readonly HashSet<string> _added;
    private readonly Dictionary<string, Tally> _byLost;
    private readonly Tally _unknown = new();

    public SignalCheck(CheckedBuild build)
    {
        var earlier = SignalsIn(ServedName.AllIn(build.History?.Last.Names ?? []));
        _declared = SignalsIn(build.Names);
        _added = new(_declared.Where(name => !earlier.Contains(name)), StringComparer.OrdinalIgnoreCase);
        _byLost = earlier.Where(name => !_declared.Contains(name)).ToDictionary(name => name, _ => new Tally(), earlier.Comparer);
    }

    /// <param name="turn">The replay of an instance's whole history.</param>
    public void Add(RunningTurn turn)
    {
        var kept = turn.UnawaitedSignals.Where(name => !_declared.Contains(name)).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var newWait = turn.AwaitedSignals.FirstOrDefault(_added.Contains);
        foreach (var (lost, instances) in _byLost.Where(each => !turn.AwaitedSignals.Contains(each.Key)))
        {
            if (kept.Remove(lost))
            {
                instances.Add($"{turn.InstanceId} keeps it");
            }
            else if (newWait is not null)
            {
                instances.Add($"{turn.InstanceId} would wait for '{newWait}'");
            }
        }

        if (kept.Count > 0)
        {
            _unknown.Add($"{turn.InstanceId}: {string.Join(", ", kept)}");
        }
    }

    /// <returns>Whether an instance would break.</returns>
    public bool Report(CheckRun run, string workflow)
    {
        run.Add(workflow, CheckOutcome.Note, _unknown, "running instances keep a signal that this build neither declares nor awaits yet");
        var breaks = false;
        foreach (var (lost, instances) in _byLost)
        {
            var (outcome, advice) = run.Build.Judge(new ServedName(ServedName.Signal, lost).Farewell);
            run.Add(workflow, outcome, instances, $"running instances would miss signal '{lost}', which this build lacks{advice}");
            breaks |= instances.Count > 0 && outcome == CheckOutcome.Break;
        }

        return breaks;
    }

    private static HashSet<string> SignalsIn(IEnumerable<ServedName> names) =>
        new(names.Where(name => name.Kind == ServedName.Signal).Select(name => name.Name), StringComparer.OrdinalIgnoreCase);
}
