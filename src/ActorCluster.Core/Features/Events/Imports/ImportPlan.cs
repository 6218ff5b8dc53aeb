using ActorCluster.Core.Events.Topics;

namespace ActorCluster.Core.Events.Imports;

/// <summary>
/// Decides which events of an import are stored, and changes nothing. An event begins a stream, or follows an imported event of it.
/// Otherwise the stream has another history here, and the import leaves out the event and all later ones of its key.
/// <code>
/// the stream has        next in the input
/// nothing               version 1           stored
/// imported 1 2          version 3           stored
/// imported 1 2          version 5           rejected: the input lacks events
/// new 1                 versions 1 2 3      left out
/// imported 1, new 2     versions 2 3        left out
/// an erasure            versions 1 2        left out
/// </code>
/// </summary>
internal sealed class ImportPlan
{
    private readonly Topic _topic;
    private readonly ImportRows _rows;

    /// <summary>The version of each key after the events so far; null if its stream is left out.</summary>
    private readonly Dictionary<string, long?> _versions = [];

    public ImportPlan(Topic topic, ImportRows rows, IReadOnlyList<ImportedEvent> events)
    {
        _topic = topic;
        _rows = rows;
        IsIndexed = topic.Options.IndexByKey || events.Any(each => each.HasVersion);
        foreach (var each in events)
        {
            if ((CheckContent(each) ?? Add(each)) is { } problem)
            {
                Rejection = problem with { Message = $"line {each.Line}: {problem.Message}" };
                return;
            }
        }
    }

    /// <summary>Whether the topic has an index afterward.</summary>
    public bool IsIndexed { get; }

    public Rejection? Rejection { get; }

    public List<ImportedEvent> Accepted { get; } = [];

    /// <summary>The streams that are newly left out, each with the version of its first such event.</summary>
    public List<KeyVersionCheck> LeftOut { get; } = [];

    private static Rejection? CheckHeaders(NewEvent each) => EventChunk.SizeOfHeaders(each.Headers) <= EventRules.MaxHeaderBytes
        ? null
        : new(RejectionReason.Invalid,
            $"its headers exceed {EventRules.MaxHeaderBytes} bytes, including the one that the import adds for the original time");

    private Rejection? CheckContent(ImportedEvent each) =>
        CheckHeaders(each.Event)
        ?? EventRules.Check(new Publish(_topic.Name, [each.Event]))
        ?? _topic.Compactor.Check([each.Event])
        ?? TopicChangeRules.Range("the version", each.Version, 0, long.MaxValue / 2)
        ?? each.PendingFor.Select(group => Names.Check("group", group)).FirstOrDefault(problem => problem is not null);

    private Rejection? Add(ImportedEvent each)
    {
        var key = each.Event.Key;
        if (!IsIndexed || key.Length == 0)
        {
            Accepted.Add(each);
            return null;
        }

        var isKnown = _versions.TryGetValue(key, out var known);
        if (isKnown ? known is null : _rows.IsLeftOut(key))
        {
            return null;
        }

        var current = known ?? _topic.Keys.VersionOf(key);
        var version = each.HasVersion ? each.Version : current + 1;
        var endsImported = isKnown || current == 0 || _topic.Imported.Find(_topic.Keys.OffsetOf(key, current)) is not null;
        if (!endsImported || version <= current || (each.IsAfterErasure && current > 0))
        {
            _versions[key] = null;
            LeftOut.Add(new(key, each.HasVersion ? version : 0));
            return null;
        }

        if (version > current + 1 && !each.IsAfterErasure)
        {
            return new(RejectionReason.Invalid,
                $"the event has version {version}, but the next version of its key is {current + 1}: "
                + "the input lacks events, or is not ordered by version");
        }

        _versions[key] = version;
        Accepted.Add(each);
        return null;
    }
}
