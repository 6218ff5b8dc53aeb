using ActorCluster.Client.Topics;
using ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Consumers;

/// <summary>
/// The event that a handler's commit brings. It starts at once in that handler's slot, so it sees the commit, and never waits here.
/// </summary>
/// <param name="slots">The consumer's running handlers.</param>
/// <param name="hasEnded">Whether the consumer stops, or must join again.</param>
internal sealed class NextEvent(HandlerSlots slots, Func<bool> hasEnded)
{
    private const int MaxHandlersWithEmptyCommits = 16;

    private readonly long _ticket = Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>0 if the commit is to bring no event.</summary>
    public long Ticket => hasEnded() ? 0 : _ticket;

    /// <summary>
    /// Whether even an empty commit is worth sending. It waits for the log once, and an acknowledgement with the next receive twice. But
    /// many handlers do better by sharing those two calls.
    /// </summary>
    public bool IsWorthEmptyCommit => Ticket != 0 && slots.Count <= MaxHandlersWithEmptyCommits;

    public ReceiveResponse? Response { get; set; }

    /// <summary>Whether a commit may have been applied without a response.</summary>
    public bool MayBeLost { get; set; }

    /// <returns>Null if there is no event to start.</returns>
    /// <exception cref="ActorClusterException">The member may hold an event that it will not handle.</exception>
    public async Task<ReceivedEvent?> TakeAsync(ReceivedEvent handled, CancellationToken abort)
    {
        if (Response is null && MayBeLost)
        {
            Response = await ((GroupCalls)handled.Batch.Calls).ReceiveAgainAsync(_ticket, abort).ConfigureAwait(false);
        }

        var next = Response is { Events.Count: > 0 } ? handled.Batch.With(Response).Events().Single() : null;
        if (next is null || !hasEnded())
        {
            return next;
        }

        await next.ReleaseAsync(TimeSpan.Zero, abort).ConfigureAwait(false);
        return null;
    }
}
