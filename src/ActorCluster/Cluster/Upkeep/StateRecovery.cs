namespace ActorCluster.Upkeep;

/// <summary>Recovers a state that cannot apply the log. The node stops only if no member has a good copy.</summary>
internal sealed class StateRecovery(
    NodeView view, StateRefetch refetch, StateRebuild rebuild, MemberControl control, NodeFault fault, TimeProvider time)
{
    /// <summary>The other members may still repair their own damage.</summary>
    private const int HopelessForMs = 20_000;

    private long? _hopelessSinceMs;

    public async Task RecoverAsync(CancellationToken stopping)
    {
        var isAlone = view.Member.Configuration.Members.Count == 1;
        if (view.Member.LeaderRules is not null)
        {
            control.RequestTransfer();
        }

        if (await refetch.TryAsync(stopping) || await rebuild.TryAsync(stopping) || !refetch.IsHopeless)
        {
            _hopelessSinceMs = null;
        }
        else if (isAlone || time.NowMs - (_hopelessSinceMs ??= time.NowMs) > HopelessForMs)
        {
            fault.Report(
                $"{view.Damage.Problem}, and no other member has a good copy: restore a backup", null, NodeFailureKind.Damaged);
        }
    }

    /// <inheritdoc cref="StateRebuild.End"/>
    public void End() => rebuild.End();
}
