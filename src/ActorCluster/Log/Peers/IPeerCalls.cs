using ActorCluster.Core;

namespace ActorCluster.Peers;

/// <summary>Asks the members of a replica's log. Safe for use by many threads at once.</summary>
internal interface IPeerCalls
{
    NodeId Self { get; }

    /// <summary>The other members in the latest configuration of the log.</summary>
    IEnumerable<NodeId> Others { get; }

    /// <summary>Asks one member. A question to <see cref="Self"/> calls the handler directly: it has no timeout, and may throw.</summary>
    Task<Reply<TResponse>> AskAsync<TRequest, TResponse>(NodeId member, Question<TRequest, TResponse> question, TRequest request)
        where TResponse : class;
}

internal static class PeerBroadcasts
{
    /// <summary>Asks all other members at once. The response is null for a member that is silent or has failed.</summary>
    public static Task<(NodeId Member, TResponse? Response)[]> AskOthersAsync<TRequest, TResponse>(
        this IPeerCalls peers, Question<TRequest, TResponse> question, TRequest request)
        where TResponse : class =>
        Task.WhenAll(peers.Others.Select(async member => (member, (await peers.AskAsync(member, question, request)).Value)));
}
