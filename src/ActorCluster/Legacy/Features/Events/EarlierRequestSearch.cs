using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Legacy.Events;
using ActorCluster.Events;
using ActorCluster.Machine;

namespace ActorCluster.Legacy.Events;

/// <summary>
/// Finds request IDs in the events that a stream got before format 12, which the index lacks. It indexes what it reads, so a stream is
/// searched once.
/// </summary>
internal sealed class EarlierRequestSearch(IReplica replica, GroupCalls calls)
{
    /// <param name="query">Has the stream and the IDs.</param>
    /// <param name="through">The last version to search.</param>
    /// <param name="mayWrite">Whether the caller may write the topic.</param>
    /// <param name="cancellation">Gives up. The pages that are indexed by then stay so.</param>
    public async Task<IEnumerable<string>> FindAsync(StreamQuery query, long through, bool mayWrite, CancellationToken cancellation)
    {
        var wanted = query.Requests.ToLookup(request => new Guid(StreamRequests.HashOf(query.Topic, query.Key, request)));
        var indexes = mayWrite;
        List<string> found = [];
        while (through > 0)
        {
            var earlier = new EarlierRequestsQuery(query.Topic, query.Key, through);
            var page = (await calls.AskAsync<EarlierRequests>(earlier, Consistency.Local, cancellation)).Page;
            found.AddRange(page.Hashes.SelectMany(hash => wanted[new Guid(hash)]));
            if (indexes)
            {
                // A full quota only makes the next search as slow as this one.
                var answer = await replica.ExecuteAsync(CommandBytes.Of(calls.Time.GetUtcNow(), WireOperations.Of(page)), cancellation);
                indexes = answer.Failure is null;
            }

            through = page.After;
        }

        return found;
    }
}
