using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rows;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Forgetting;

/// <summary>
/// The workflow instances that go with a stream. It follows links for one step, and then only from parents to children.
/// <code>
/// a commit appends to ann, and starts w         w goes
/// a handler of ann's event signals v            v goes
/// u appends to ann                              u goes
/// w has started the child c                     c goes
/// w appends to order 7, whose handler starts x  order 7 and x stay
/// </code>
/// </summary>
internal sealed class ForgetPlan
{
    private readonly IStoreReader _rows;
    private readonly string _topic;
    private readonly HashSet<long> _offsets;
    private readonly List<LinkedCommit> _commits;

    /// <param name="rows">The state before the forgetting.</param>
    /// <param name="topic">The stream's topic.</param>
    /// <param name="key">The stream's key.</param>
    /// <param name="named">Further instances.</param>
    /// <param name="otherCommits">The commits of the stream's delayed events and dead letters.</param>
    public ForgetPlan(IStoreReader rows, string topic, string key, IEnumerable<string> named, IEnumerable<long> otherCommits)
    {
        _rows = rows;
        _topic = topic;
        _offsets = [.. KeyIndex.OffsetsIn(rows, topic, key)];
        var numbers = _offsets.SelectMany(offset => TopicLinks.At(rows, topic, offset)).Select(link => link.Commit).Union(otherCommits);
        _commits = [.. numbers.Order().Select(number => LinkedCommit.Read(rows, number))];
        var linked = _commits.SelectMany(commit => commit.Parts).OfType<InstancePart>()
            .Where(part => part is { IsPurged: false, Role: not InstanceRole.SagaStarted });
        Instances = WithDescendants(rows, linked.Select(part => part.Id).Concat(named));
    }

    /// <summary>A parent comes before the children that were found through it.</summary>
    public List<Instance> Instances { get; }

    public static List<Instance> WithDescendants(IStoreReader rows, IEnumerable<string> ids)
    {
        var roots = ids.SelectMany(id => WorkflowRows.Instance(rows, id) is { } root ? [root] : InstanceRemoval.OrphansOf(rows, id));
        HashSet<string> seen = [];
        List<Instance> all = [.. roots.Where(each => seen.Add(each.Id))];
        for (var i = 0; i < all.Count; i++)
        {
            all.AddRange(InstanceRemoval.Below(rows, all[i]).Where(each => seen.Add(each.Id)));
        }

        return all;
    }

    /// <summary>What the commits of the stream and of its instances have written elsewhere.</summary>
    public Remains FindRemains()
    {
        InstanceRole[] roles = [InstanceRole.Started, InstanceRole.Published, InstanceRole.WroteKeys];
        var ofInstances = Instances.SelectMany(instance => roles.SelectMany(role => CommitLinks.Of(_rows, instance.Id, role)));
        var parts = _commits.Concat(ofInstances).SelectMany(commit => commit.Parts).ToList();
        var sagas = parts.OfType<InstancePart>().Where(part => part is { IsPurged: false, Role: InstanceRole.SagaStarted });
        return new(
            [.. parts.Select(OtherTopicOf).OfType<string>().Distinct().Order(StringComparer.Ordinal)],
            [.. sagas.Select(part => part.Id).Distinct()],
            parts.Exists(part => part is KeysPart));
    }

    private string? OtherTopicOf(CommitPart part) => part switch
    {
        EventsPart own when own.Topic == _topic && Enumerable.Sequence(own.First, own.Last, 1).All(_offsets.Contains) => null,
        EventsPart events => events.Topic,
        DelayedPart delayed when delayed.Topic != _topic => delayed.Topic,
        _ => null,
    };
}

/// <param name="Topics">The topics that have got events of other streams.</param>
/// <param name="Sagas">The IDs of the sagas that were started.</param>
/// <param name="HasKeyWrites">Whether keys were written.</param>
internal sealed record Remains(IReadOnlyList<string> Topics, IReadOnlyList<string> Sagas, bool HasKeyWrites);
