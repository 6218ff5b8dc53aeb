using ActorCluster.Core.Repair;

namespace ActorCluster.View;

/// <summary>Shows the damage to a replica's files, and carries reports to the repair. Each writer has one owner. Thread-safe.</summary>
internal sealed class StateDamage
{
    private volatile string? _fatal;
    private volatile string? _found;

    /// <summary>Raised on the reporting thread.</summary>
    public event Action<DamageReport>? Reported;

    /// <summary>Whether the node can refetch a lost state, and so need not stop.</summary>
    public bool IsRepairable { get; init; }

    /// <summary>The damage that keeps the node from applying the log until its state is replaced.</summary>
    public string? Fatal => _fatal;

    public string? Problem => _fatal ?? _found;

    public void Report(DamageReport report) => Reported?.Invoke(report);

    /// <summary>Reports a failed read, so that the files are scrubbed now.</summary>
    public void Suspect() => Report(new DamageReport.Suspected());

    /// <summary>Owned by the state machine's actor.</summary>
    public sealed class MachineWriter(StateDamage damage)
    {
        public void StateLost(string problem)
        {
            damage._fatal = problem;
            damage.Report(new DamageReport.StateLost());
        }

        public void StateLoaded()
        {
            damage._fatal = null;
            damage.Report(new DamageReport.StateLoaded());
        }
    }

    /// <summary>Owned by the repair's executor.</summary>
    public sealed class RepairWriter(StateDamage damage)
    {
        public void Show(string? found) => damage._found = found;
    }
}
