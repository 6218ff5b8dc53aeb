namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>
/// Compares a build with the other services of its space. A publisher must keep what they read. A reader is never refused, so no two
/// services wait for each other.
/// </summary>
/// <param name="build">The build that is about to start.</param>
/// <param name="history">Its service's.</param>
/// <param name="uses">Those of all services.</param>
/// <param name="isOwn">Whether a service is this one, or one that it replaces.</param>
internal sealed class ReaderRules(Contract build, ContractHistory history, IReadOnlyList<ServiceUse> uses, Func<string, bool> isOwn)
{
    public const string Steps = "Keep each of these, and publish its successor beside it. Once a reader has passed the earlier events, "
        + "deploy a build of it that reads only the successor. Retire a reader that is gone";

    private const int MaxShown = 10;

    private readonly List<ServiceUse> _others = [.. uses.Where(each => !isOwn(each.Service))];

    /// <summary>Two services that both publish and read a topic could wait for each other, so each can declare such a change.</summary>
    /// <returns>A line for each member that a reader would lose.</returns>
    public List<string> FindBrokenReaders(IReadOnlySet<string> declared) => history.HasAccepted(build) ? [] : FindLosses(declared);

    /// <summary>An accepted build always starts again, even if a reader has come to need a later one.</summary>
    /// <inheritdoc cref="FindBrokenReaders" path="/returns"/>
    public List<string> FindLossesOfRollback(IReadOnlySet<string> declared) => history.HasAccepted(build) ? FindLosses(declared) : [];

    /// <summary>A service may well publish without a registration, if it is alone or only has tables of a topic of its own.</summary>
    /// <returns>A line for each topic of which the build reads something that no service publishes.</returns>
    public IEnumerable<string> FindUnpublished() =>
        from use in build.Topics.Uses
        let hasHandler = ServedName.AllIn(build.Names).Any(name => name.Topic == use.Topic)
        where use.Roles.HasFlag(TopicRoles.Reads)
        where _others.Exists(other => hasHandler || (other.Publishes && other.Use.Topic == use.Topic))
        where Published(build.Topics, use.Topic) is null || !MayPublish(use.Topic)
        let missing = PublishedByOthers(use.Topic).DefaultIfEmpty(new(Shape.Object))
            .Select(published => Misfits("", "", published, use.Classes)).Aggregate(Enumerable.Intersect).ToList()
        where missing.Count > 0
        let names = string.Join(", ", missing.Take(MaxShown).Select(path => path[1..])) + (missing.Count > MaxShown ? " and more" : "")
        select $"no service publishes {names} of topic '{use.Topic}' as this build reads that. "
            + "A publisher is known by its AddAggregate or AddEvents";

    /// <returns>The paths of the reader's parts that the publisher lacks, or stores in another way.</returns>
    private static IEnumerable<string> Misfits(string parent, string key, Shape? published, Shape read)
    {
        var path = parent + key;
        if (published is null or { IsRemoved: true })
        {
            // A reader may well know more of the former classes and derived types than the publisher.
            return read.IsRemoved || key[0] == '#' ? [] : [path];
        }

        if (read.Kind == Shape.Opaque)
        {
            return [];
        }

        var swapsNames = read.TupleNames is not null && published.TupleNames != read.TupleNames;
        return swapsNames || !ContractRules.CanRead(key, published, read) ? [path] :
        [
            .. read.Names().Where(name => !HaveOneMeaning(published, read, name)).Select(name => $"{path} ({name})"),
            .. (published.Kind == read.Kind ? read.Parts ?? [] : [])
                .SelectMany(part => Misfits(path, part.Key, Shape.PartIn(published.Parts, part.Key), part.Value)),
        ];
    }

    /// <summary>A value that the publisher does not have never arrives.</summary>
    private static bool HaveOneMeaning(Shape published, Shape read, string name)
    {
        if (published.Kind == Shape.EnumByName)
        {
            var expected = read.Spellings?.GetValueOrDefault(name) ?? name;
            return published.Spellings?.GetValueOrDefault(name)?.Equals(expected, StringComparison.OrdinalIgnoreCase) ?? true;
        }

        var number = read.Values!.First(value => value.Value.Contains(name)).Key;
        return published.Values?.GetValueOrDefault(number) is { } names
            ? names.Intersect(read.Values![number]).Any()
            : !published.Names().Contains(name);
    }

    private List<string> FindLosses(IReadOnlySet<string> declared) =>
    [
        .. (from reader in _others.Where(each => each.Reads)
            let topic = reader.Use.Topic
            let before = PublishedBefore(topic)
            where before is not null && MayPublish(topic)
            let after = Published(build.Topics, topic) ?? PublishedByOthers(topic).FirstOrDefault()
            from lost in Misfits("", "", after ?? new(Shape.Object), reader.Use.Classes).Except(Misfits("", "", before, reader.Use.Classes))
            let intent = $"{reader.Service} reads {lost[1..]}"
            where !reader.Publishes || !declared.Contains(intent)
            let remedy = reader.Publishes ? $". If it has no need of that, declare {MeaningChange.DeclarationOf(intent)}" : ""
            select $"{intent} of topic '{topic}'{remedy}").Distinct(),
    ];

    private Shape? Published(BuildTopics topics, string topic) => Array.Find(topics.Uses, use => use.Topic == topic
        && (use.Roles.HasFlag(TopicRoles.Publishes) || uses.Any(each => each.IsOwner && each.Use.Topic == topic && isOwn(each.Service))))
        ?.Classes;

    private bool MayPublish(string topic) => uses.Where(each => each.IsOwner && each.Use.Topic == topic).ToList() is var owners
        && (owners.Count == 0 || owners.Exists(owner => isOwn(owner.Service)));

    private IEnumerable<Shape> PublishedByOthers(string topic) =>
        _others.Where(each => each.Publishes && each.Use.Topic == topic).Select(each => each.Use.Classes);

    /// <summary>Release 0.11 has recorded the classes of a topic, but not who publishes them.</summary>
    private Shape? PublishedBefore(string topic) => history.Builds is [.., var latest]
        ? Published(latest, topic)
        : Published(build.Topics, topic) is null ? null : history.Last.Roots.GetValueOrDefault(topic);
}
