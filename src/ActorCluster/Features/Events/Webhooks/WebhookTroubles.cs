using ActorCluster.Core.Events;

namespace ActorCluster.Events.Webhooks;

/// <summary>
/// Web hooks that hold up their groups without opening a breaker: they refuse event after event, or ask for a long pause. Thread-safe.
/// </summary>
internal sealed class WebhookTroubles(TimeProvider time)
{
    private const int RefusalsToWarn = 3;
    private const int MaxWarnings = 10;

    private static readonly TimeSpan RefusalShownFor = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LongPause = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Topic, string Group), (int InARow, string Status, DateTimeOffset At)> _refusals = [];
    private readonly HashSet<(string Topic, string Group)> _gone = [];

    /// <summary>The <see cref="TopicDuties.Pauses"/> while this node leads. They are in the log, so a new leader knows them too.</summary>
    public IReadOnlyList<(string Topic, string Group, FailingEvent Event)> Pauses { get; set; } = [];

    /// <summary>The reason to store for a failed request. It marks a long pause that the service has asked for.</summary>
    public static string ReasonOf(string failure, TimeSpan pause) =>
        pause > LongPause ? $"{failure}{TopicDuties.AskedPause}{(long)pause.TotalSeconds} s" : failure;

    /// <param name="group">The web hook's group.</param>
    /// <param name="refusal">The HTTP status; null if the web hook has taken the event.</param>
    public void Answered(WebhookGroup group, string? refusal)
    {
        var name = (group.Topic, group.Group);
        lock (_gate)
        {
            _refusals.Remove(name, out var before);
            if (refusal is not null)
            {
                _refusals[name] = (Math.Min(before.InARow + 1, RefusalsToWarn), refusal, time.GetUtcNow());
            }
        }
    }

    public void SetGone(WebhookGroup group, bool isGone)
    {
        lock (_gate)
        {
            _ = isGone ? _gone.Add((group.Topic, group.Group)) : _gone.Remove((group.Topic, group.Group));
        }
    }

    public void Forget(WebhookGroup group)
    {
        lock (_gate)
        {
            _refusals.Remove((group.Topic, group.Group));
            _gone.Remove((group.Topic, group.Group));
        }
    }

    /// <summary>They are shown without a login, so they quote neither a URL nor data.</summary>
    public Concern[] Warnings()
    {
        var now = time.GetUtcNow();
        lock (_gate)
        {
            var refusing = _refusals.Where(each => each.Value.InARow == RefusalsToWarn && now - each.Value.At < RefusalShownFor)
                .Select(each => About(each.Key, $"keeps refusing events: {each.Value.Status}"));
            var pausing =
                from each in Pauses
                where each.Event.RetryAt > now
                select About((each.Topic, each.Group), $"has postponed events by Retry-After, the last until {each.Event.RetryAt:u}");
            var gone = _gone.Select(name => About(name, "has stopped after HTTP 410: change its URL, or seek the group to resume"));
            return [.. gone.Concat(refusing).Concat(pausing).Take(MaxWarnings)];
        }
    }

    private static Concern About((string Topic, string Group) name, string trouble) =>
        new($"the web hook of group {name.Group} of topic {name.Topic} {trouble}", $"topic?name={name.Topic}")
        {
            Resource = $"+topics/{name.Topic}",
        };
}
