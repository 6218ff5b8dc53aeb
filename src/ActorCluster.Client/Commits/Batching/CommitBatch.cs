using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Commits.Batching;

/// <summary>
/// The commits that have waited for one stream. In a round, the stream is loaded once, and each commit decides on the state that the one
/// before left. The events of those that have no other part are appended together. Most batches have one round.
/// </summary>
internal sealed class CommitBatch<T>(ClusterCalls calls, string topic, string key)
    where T : class
{
    private const int MaxProposals = 256;

    /// <summary>With one more proposal, the request is still no bulk data.</summary>
    private const int MaxBytes = 32 << 10;

    /// <summary>
    /// How long one decision may take before the others go on, and how long decided events wait for further decisions. A batch that has
    /// waited this long in all awaits no further slow decision.
    /// </summary>
    private static readonly TimeSpan MaxDeciding = TimeSpan.FromMilliseconds(20);

    private readonly List<Ticket> _joined = [];
    private TimeSpan _deciding;
    private Queue<Ticket> _waiting = [];

    /// <summary>The request IDs that the round has looked up, and whether the stream or an earlier proposal has them.</summary>
    private Dictionary<string, bool> _requests = [];

    /// <summary>Call it only before <see cref="RunAsync"/>.</summary>
    public void Add(Ticket ticket) => _joined.Add(ticket);

    /// <summary>Hands every failure to the commits.</summary>
    /// <param name="pace">The stream's.</param>
    /// <param name="hasNextBatch">Tells whether further commits wait.</param>
    public async Task RunAsync(AppendPace pace, Func<bool> hasNextBatch)
    {
        // A commit that has lost before goes first, so it cannot lose again through the failure of a newer one.
        _waiting = new(_joined.OrderByDescending(ticket => ticket.Terms.Number));
        while (_waiting.Count > 0)
        {
            var began = calls.Clock.GetTimestamp();
            var bound = calls.Bound();
            if ((FindUnread(bound) ?? await TryLoadAsync(bound).ConfigureAwait(false)) is not { } loaded)
            {
                return;
            }

            var decisions = _waiting.Peek().Terms.Number;
            var proposals = await DecideAsync(loaded).ConfigureAwait(false);
            if (proposals.Count == 0)
            {
                continue;
            }

            var results = await StreamAppender.After(loaded, topic, key).AppendAsync(proposals).ConfigureAwait(false);

            // A caller that comes back after its result is no sign of a busy stream.
            var hasLost = results[0].Outcome == AppendOutcome.Overtaken;
            var pause = pace.AfterAppend(calls.Clock.GetElapsedTime(began), isBusy: !hasLost && (_waiting.Count > 0 || hasNextBatch()));
            pause = hasLost ? DecisionRules.PauseAfter(decisions, Random.Shared.NextDouble()) : pause;
            foreach (var (proposal, result) in proposals.Zip(results))
            {
                proposal.SetResult(result);
            }

            await Task.Delay(pause, calls.Clock).ConfigureAwait(false);
        }
    }

    /// <summary>Several commits share their read, which also confirms the refusals of all.</summary>
    private Basis? FindUnread(ClusterCalls bound)
    {
        if (_joined is not [{ IsRepeated: false } only]
            || UnreadStates.Of(calls).Find<T>(bound, topic, key, only.ExpectsNew, only.RequestId is not null) is not { } cached)
        {
            return null;
        }

        _requests = NextRequestIds().ToDictionary(id => id, _ => false);
        return new(bound, cached) { IsUnread = true };
    }

    /// <summary>As many as one read can look up. The round ends before the first commit with another one.</summary>
    private List<string> NextRequestIds()
    {
        List<string> ids = [];
        var length = 0;
        var waiting = _waiting.Select(ticket => ticket.RequestId).OfType<string>();
        foreach (var id in waiting.Take(MaxProposals).TakeWhile(_ => length < MaxBytes))
        {
            ids.Add(id);
            length += id.Length;
        }

        return ids;
    }

    private async Task<Basis?> TryLoadAsync(ClusterCalls bound)
    {
        using var abandoned = new SharedCancellation([.. _waiting.Select(ticket => ticket.Cancellation)]);
        try
        {
            abandoned.Token.ThrowIfCancellationRequested();
            var loader = new AggregateLoader<T>(bound, topic, key)
            {
                Claim = _waiting.Max(ticket => ticket.Terms.Claim),
                IsRepeated = _waiting.Any(ticket => ticket.IsRepeated),
                Requests = NextRequestIds(),
            };
            var (stream, state) = await loader.LoadForUpdateAsync(abandoned.Token).ConfigureAwait(false);
            _requests = new(loader.KnownRequests);
            return new(bound, stream) { State = state };
        }
        catch (Exception failure)
        {
            foreach (var ticket in _waiting)
            {
                ticket.Fail(failure);
            }

            return null;
        }
    }

    private async Task<List<Proposal>> DecideAsync(Basis loaded)
    {
        List<Proposal> proposals = [];
        var began = calls.Clock.GetTimestamp();
        FoldedStream? stream = loaded.Stream;
        var state = loaded.State;
        var bytes = 0;
        while (stream is not null && _waiting.TryPeek(out var ticket) && IsLookedUp(ticket))
        {
            _waiting.Dequeue();
            var predecessor = proposals.LastOrDefault()?.Task;
            (string, bool)? request = ticket.RequestId is { } id ? (id, _requests[id]) : null;
            var basis = loaded with { Stream = stream, Predecessor = predecessor, State = state, Request = request };
            state = null;
            if (await OfferAsync(ticket, basis).ConfigureAwait(false) is { } proposal)
            {
                proposals.Add(proposal);
                bytes += proposal.Request.CalculateSize();
                stream = proposal.After;
                foreach (var added in RequestIds.In(proposal.Request))
                {
                    _requests[added] = true;
                }
            }

            if (proposals.Count == MaxProposals || bytes > MaxBytes || calls.Clock.GetElapsedTime(began) > MaxDeciding)
            {
                break;
            }
        }

        return proposals;
    }

    private bool IsLookedUp(Ticket ticket) => ticket.RequestId is null || _requests.ContainsKey(ticket.RequestId);

    private async Task<Proposal?> OfferAsync(Ticket ticket, Basis basis)
    {
        var hasTime = _deciding < MaxDeciding;
        if (!hasTime && ticket.Terms.Hold > TimeSpan.Zero)
        {
            ticket.Postpone();
            return null;
        }

        var began = calls.Clock.GetTimestamp();
        var timeout = MaxDeciding + ticket.Terms.Hold;
        var proposal = await ticket.OfferAsync(basis with { AwaitsDecision = hasTime }, timeout).ConfigureAwait(false);
        _deciding += calls.Clock.GetElapsedTime(began);
        return proposal;
    }
}
