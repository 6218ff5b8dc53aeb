using ActorCluster.Core.Events;
using ActorCluster.Snapshots;

namespace ActorCluster.Upkeep;

/// <summary>Finds out which events of a lone replica are lost, before a reader reaches them.</summary>
internal sealed class LossSurvey(IReplica log, NodeView view)
{
    /// <summary>Reads each chunk of the given files, and of those that are known to have lost events.</summary>
    public async Task UpdateAsync(IEnumerable<BadFile> bad)
    {
        if (view.Counts?.Losses is not { IsOnlyCopy: true } losses || view.Damage.Fatal is not null)
        {
            return;
        }

        var known = losses.Chunks().Select(each => each.Chunk.Place?.File);
        var names = known.Concat(bad.Select(file => file.Listed)).OfType<EventFile>().Select(file => file.Name).ToHashSet();
        if (names.Count == 0)
        {
            return;
        }

        foreach (var events in await log.InspectAsync(state => state.Get<EventStore>().AllTopics.Select(topic => topic.Log).ToList()))
        {
            foreach (var chunk in events.Chunks.Where(chunk => chunk.Place?.File is EventFile file && names.Contains(file.Name)))
            {
                events.Probe(chunk);
            }
        }
    }
}
