using ActorCluster.Core.Records;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Sources;

/// <summary>Chooses events by type and value.</summary>
internal sealed class EventFilter(FilterSettings settings)
{
    private readonly (EventPath Path, ConditionText Text)[] _conditions =
        [.. settings.Where.Select(ConditionText.Parse).Select(text => (new EventPath(text!.Path), text.WithTimes()))];

    public static EventFilter? Of(FilterSettings? settings) => settings is null ? null : new EventFilter(settings);

    /// <summary>Whether a condition has a date with a time of day.</summary>
    public bool ComparesTimes => Array.Exists(_conditions, each => each.Text.Values.Any(value => value is DateTimeOffset));

    /// <param name="view">The event.</param>
    /// <param name="withItem">False leaves out the conditions on an element of a list.</param>
    public bool Takes(ParsedEvent view, bool withItem = true) =>
        (settings.Types.Count == 0 || settings.Types.Contains(view.Event.Type))
        && Array.TrueForAll(_conditions, each => (!withItem && ConditionText.IsOfItem(each.Text.Path))
            || each.Text.Values.Any(value => each.Text.Holds(each.Path.Find(view, value is string or DateTimeOffset), value)));
}
