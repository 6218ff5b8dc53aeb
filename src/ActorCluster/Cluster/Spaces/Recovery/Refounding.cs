using ActorCluster.Core.Spaces;
using ActorCluster.Settings;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Spaces.Recovery;

/// <summary>
/// The steps that a restore and a rebuild share. Both make a seed, record it with <see cref="RefoundSpace"/>, and wait for the new group.
/// </summary>
internal sealed class Refounding(
    PlanView plans, NodeBeats beats, HostedSpaces held, ReplicaGroup cluster, SpaceSettings settings, TimeProvider time)
{
    /// <summary>How long a founder may keep failing before the caller is told. The founding goes on.</summary>
    private const int FailureTimeoutMs = 20_000;

    private const int PollMs = 50;

    public static CommandFailedException Refusal(Code code, string message) => new(Failures.Of(code, message).Failure);

    public CreateSpace SettingsOf(string name, int replicas, long quotaBytes) => new(name, replicas, quotaBytes, settings.MaxCount);

    public async Task WaitUntilServedAsync(string name, CancellationToken cancellation)
    {
        await plans.ReadAsync(Consistency.Local, cancellation);
        for (var failingMs = 0; ; await time.DelayAsync(PollMs, cancellation))
        {
            var layout = plans.Current.Find(name)?.Layout ?? throw Refusal(Code.Conflict, $"space '{name}' was deleted meanwhile");
            if (plans.IsServed(layout))
            {
                return;
            }

            var failed = layout.Replicas.Select(seat => beats.Of(seat.Node, layout.Group))
                .FirstOrDefault(report => report?.Role == "failed");
            var problem = failed?.Warnings[0] ?? held.Find(layout.Group)?.Shortage
                ?? (cluster.Leader is null ? "the default space has no leader" : null)
                ?? (layout.Replicas.Count == 0 ? "it is not placed on any node" : null);
            failingMs += problem is null ? 0 : PollMs;
            if (failingMs > FailureTimeoutMs)
            {
                throw Refusal(Code.OutcomeUnknown, $"space '{name}' is recorded, but does not serve yet ('space list'): {problem}");
            }
        }
    }
}
