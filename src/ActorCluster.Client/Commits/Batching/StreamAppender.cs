using System.Diagnostics;
using ActorCluster.Client.Aggregates;
using ActorCluster.Client.Aggregates.Caching;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Commits.Batching;

/// <summary>Appends the proposals of one round, of which each builds on the one before.</summary>
/// <param name="calls">The calls that have loaded the stream.</param>
/// <param name="logId">The log from which they have loaded it; 0 if they have not.</param>
/// <param name="unread">Confirms the state of a round's only proposal if that was not loaded; otherwise null.</param>
internal sealed class StreamAppender(ClusterCalls calls, ulong logId, StreamCondition? unread)
{
    private readonly ClusterCalls _calls = calls with { RequiredLogId = logId };

    public static StreamAppender After(Basis basis, string topic, string key) => basis.IsUnread
        ? new(basis.Calls, logId: 0, UnreadStates.ConditionOf(topic, key, basis.Stream))
        : new(basis.Calls, basis.Stream.LogId, unread: null);

    /// <returns>Each proposal's result. It never throws.</returns>
    public async Task<List<AppendResult>> AppendAsync(List<Proposal> proposals)
    {
        if (proposals is [_, .., { IsAlone: true }])
        {
            return await AppendInTwoAsync(proposals, proposals.Count - 1).ConfigureAwait(false);
        }

        // A caller that has given up fails alone, before anything of it is sent.
        if (proposals.Count > 1 && proposals.FindIndex(proposal => proposal.Cancellation.IsCancellationRequested) is >= 0 and var canceled)
        {
            return await AppendInTwoAsync(proposals, Math.Max(1, canceled)).ConfigureAwait(false);
        }

        var result = await TryAppendAsync(proposals).ConfigureAwait(false);

        // Nothing was appended, and one commit may be the cause.
        var isRefused = result.Cause is ActorClusterException { Code: ErrorCodes.Invalid or ErrorCodes.TooLarge };
        return isRefused && proposals.Count > 1
            ? await AppendInTwoAsync(proposals, proposals.Count / 2).ConfigureAwait(false)
            : proposals.ConvertAll(proposal => proposal == proposals[^1] ? result : result with { LastOffset = 0 });
    }

    /// <summary>A publish has one trace, so only neighbors with the same trace are joined. The first one expects the version.</summary>
    private static List<P.PublishRequest> Joined(List<Proposal> proposals)
    {
        List<P.PublishRequest> requests = [];
        foreach (var own in proposals.Select(proposal => proposal.Request))
        {
            if (requests.Count == 0 || requests[^1].Traceparent != own.Traceparent)
            {
                requests.Add(new() { Topic = own.Topic, Traceparent = own.Traceparent, Tracestate = own.Tracestate });
            }

            requests[^1].Events.Add(own.Events);
        }

        requests[0].ExpectedVersions.Add(proposals[0].Request.ExpectedVersions);
        return requests;
    }

    /// <returns>The offset of the last event; 0 if the topic had the events already.</returns>
    private async Task<long> SendAsync(NodeCalls node, List<P.PublishRequest> requests, CancellationToken cancellation)
    {
        if (requests is [var only] && unread is null)
        {
            var published = await node.PublishAsync(only, cancellation).ConfigureAwait(false);
            return published.Duplicates > 0 ? 0 : published.LastOffset;
        }

        var commit = new CommitRequest { Publish = { requests }, StreamConditions = { unread is null ? [] : [unread] } };
        var committed = await node.CommitAsync(commit, cancellation).ConfigureAwait(false);
        return committed.IsRepeat ? 0 : committed.Batches[^1].LastOffset;
    }

    private async Task<List<AppendResult>> AppendInTwoAsync(List<Proposal> proposals, int firstCount)
    {
        var first = await AppendAsync(proposals[..firstCount]).ConfigureAwait(false);
        var rest = first[^1].Outcome == AppendOutcome.Appended
            ? await AppendAsync(proposals[firstCount..]).ConfigureAwait(false)
            : proposals[firstCount..].ConvertAll(_ => new AppendResult(AppendOutcome.Overtaken));
        return [.. first, .. rest];
    }

    private async Task<AppendResult> TryAppendAsync(List<Proposal> proposals)
    {
        using var abandoned = new SharedCancellation(proposals.ConvertAll(proposal => proposal.Cancellation));
        try
        {
            abandoned.Token.ThrowIfCancellationRequested();

            // This flow may be another commit's. The setter ignores an activity that has ended, so it is cleared first.
            Activity.Current = null;
            Activity.Current = proposals is [var only] ? only.Activity : null;
            return await AppendTogetherAsync(proposals, abandoned.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            return new(AppendOutcome.Failed, failure);
        }
    }

    private async Task<AppendResult> AppendTogetherAsync(List<Proposal> proposals, CancellationToken cancellation)
    {
        var first = proposals[0];
        await WriteClaims.RequireAsync(calls, first.Request.Topic, claims: true, cancellation).ConfigureAwait(false);
        var requests = Joined(proposals);
        var attempts = new Attempts(_calls, Repetition.Idempotent) { Call = PublishCall.RouteOf(first.Request.Topic) };

        // Random message IDs can be known only from an earlier attempt at this very append.
        var repeated = new AppendResult(first.HasOwnIds ? AppendOutcome.Repeated : AppendOutcome.Appended);
        try
        {
            var offset = await attempts.RunAsync(node => SendAsync(node, requests, cancellation), cancellation).ConfigureAwait(false);
            return offset == 0 ? repeated : new(AppendOutcome.Appended) { LastOffset = offset };
        }
        catch (ActorClusterException conflict) when (conflict.Code == ErrorCodes.Conflict)
        {
            if (!first.HasOwnIds && !attempts.MayBeDone)
            {
                return new(AppendOutcome.Overtaken, conflict);
            }

            // A repeated request conflicts with its own first copy if the topic has forgotten the message IDs.
            var expected = first.Request.ExpectedVersions[0];
            var path = $"{StreamPages.PathOf(first.Request.Topic, expected.Key)}&from={expected.Version + 1}&max=1";
            var later = await new StreamPages(calls).ReadAsync(path, level: null, cancellation).ConfigureAwait(false);
            if (later.Events.FirstOrDefault()?.MessageId == first.Request.Events[0].MessageId)
            {
                return repeated;
            }

            // At an unchanged version the cause is a message ID, and deciding again would not help.
            return new(later.Version == expected.Version && unread is null ? AppendOutcome.Failed : AppendOutcome.Overtaken, conflict);
        }
    }
}
