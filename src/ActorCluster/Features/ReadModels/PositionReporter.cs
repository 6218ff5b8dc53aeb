using ActorCluster.Core.Events;
using ActorCluster.Machine;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>
/// Records in the log which topics this node's read models follow and how far, so that <see cref="TopicOptions.RemoveConsumed"/> waits for
/// them. Other topics are reported at offset 0, so their traffic causes no entries.
/// </summary>
internal sealed class PositionReporter(ReadModelParts parts)
{
    /// <summary>The report of a node whose read models have consumed nothing.</summary>
    public IReadOnlyList<ProjectedOffset> Initial => [.. Positions().Select(position => position with { Through = 0 })];

    /// <summary>Reports if the log says something else. It blocks while the database is flushed.</summary>
    public async Task ReportAsync()
    {
        var positions = Positions().ToArray();
        for (var i = 0; i < positions.Length; i++)
        {
            var (options, _) = await parts.ReadAsync<StoredOptions>(new StoredOptionsQuery(positions[i].Topic));
            positions[i] = options.Topic.RemoveConsumed ? positions[i] : positions[i] with { Through = 0 };
        }

        var member = parts.Replica.Name.Name;
        var (reported, _) = await parts.ReadAsync<ReportedProjections>(new ReportedProjectionsQuery(member));
        if (reported.Positions?.SequenceEqual(positions) == true)
        {
            return;
        }

        // Batches do not wait for the disk, and one that a crash loses needs its events again.
        foreach (var advanced in positions.Except(reported.Positions ?? []).Where(position => position.Through > 0))
        {
            parts.Store.Flush(advanced.Model, advanced.Through);
        }

        var command = CommandBytes.Of(parts.Progress.Time.GetUtcNow(), EventKinds.Projections(member, positions));
        (await parts.Replica.ExecuteAsync(command, CancellationToken.None)).EnsureSuccess();
    }

    private IEnumerable<ProjectedOffset> Positions()
    {
        var isShared = parts.Store.IsShared;
        foreach (var state in parts.Progress.Models)
        {
            // Tables that are not projected may stem from another history, and a rebuild reads its topic from the start.
            var isTrusted = isShared || state.Live.IsProjecting;
            var live = state.Live.Record;
            var followed = live?.Source is { Kind: SourceKind.Topic, Name: var name } ? name : "";
            var through = isTrusted && live?.Cluster == parts.Owner && !state.IsRebuilding ? live.At.Position : 0;
            foreach (var topic in new[] { state.Topic, followed }.Except([""]))
            {
                yield return new(state.Model.Name, topic, topic == followed ? through : 0, isShared);
            }
        }
    }
}
