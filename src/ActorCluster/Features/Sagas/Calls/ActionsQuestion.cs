using ActorCluster.Admission;
using ActorCluster.Peers;

namespace ActorCluster.Sagas.Calls;

/// <summary>Asks the other members which saga actions run in their processes.</summary>
internal static class ActionsQuestion
{
    private static readonly Question<NoArguments, Running> Question =
        new(Abilities.Address, TimeSpan.FromSeconds(1)) { Flag = "WithActions" };

    public static void Answer(PeerCalls peers, RunningActions actions, NodeView view, TimeProvider time) =>
        peers.Answer(Question, _ => new Running(view.Member.Term.Value, actions.Ids(time.GetUtcNow())));

    public static async Task<MemberActions[]> AskAsync(IPeerCalls peers) =>
    [
        .. from each in await peers.AskOthersAsync(Question, default)
           let ids = each.Response is { } running ? (running.SagaActions ?? []).ToHashSet() : null
           select new MemberActions(each.Member, each.Response?.Term ?? 0, ids),
    ];

    /// <param name="Term">The member's term before it listed the actions.</param>
    /// <param name="SagaActions">Their IDs.</param>
    private sealed record Running(long Term, IReadOnlyCollection<ulong>? SagaActions);
}
