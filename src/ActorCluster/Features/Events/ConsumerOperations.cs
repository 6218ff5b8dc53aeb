using ActorCluster.Admission;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Formats;
using ActorCluster.Settings;

namespace ActorCluster.Events;

/// <summary>Makes the operations that only save a consumer's work. While a node is too old for them, the consumer does that work.</summary>
/// <param name="canUse">See <see cref="FormatGate.CanUseAsync"/>.</param>
/// <param name="settings">The node's settings.</param>
internal sealed class ConsumerOperations(Func<int, CancellationToken, ValueTask<bool>> canUse, EventSettings settings)
{
    /// <returns>Null if the member must ask with an ordinary receive.</returns>
    public async ValueTask<ReceiveEvents?> NextAsync(string topic, string group, string member, long ticket, CancellationToken token) =>
        ticket != 0 && await CanUseAsync(LogKind.ReceiveNext, token)
            ? ReceiveNext.Of(topic, group, member, ticket, (long)settings.RedeliverAfter.TotalMilliseconds)
            : null;

    public async ValueTask<DeclareInterest> IgnoringAsync(DeclareInterest declare, string[]? types, CancellationToken token) =>
        types is [_, ..] && await CanUseAsync(LogKind.DeclareIgnoredTypes, token) ? declare with { IgnoredTypes = types } : declare;

    private Task<bool> CanUseAsync(int kind, CancellationToken token) =>
        GroupCalls.ReadBeforeChangeAsync(() => canUse(LogFormat.ThatAdded(kind), token).AsTask());
}
