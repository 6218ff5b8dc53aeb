using ActorCluster.Core.Events;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Events.Routes;

/// <summary>Which events a page or a stream has, and in which form, by the query of its request.</summary>
internal sealed class EventSelection(HttpContext context)
{
    private readonly HashSet<string?> _types = [.. context.Request.Query["type"]];
    private readonly HashSet<string?> _keys = [.. context.Request.Query["key"]];
    private readonly string? _cloudEventsOf = context.Request.Query["format"] == "cloudevents" ? context.Topic() : null;

    /// <summary>Whether a stream has each event's type in the field <c>event</c>.</summary>
    public bool IsNamed { get; } = QueryParameters.Flag(context.Request, "named") ?? true;

    /// <summary>Whether a stream tells its position in events of their own: some clients ignore an ID without data.</summary>
    public bool HasPositionEvents { get; } = QueryParameters.Flag(context.Request, "positions") ?? false;

    public bool IsFiltered => _types.Count + _keys.Count > 0;

    public string? OnlyKey => _keys.Count == 1 ? _keys.First() : null;

    /// <summary>A generated client cannot be told to send <c>Accept</c>, so the query can ask for a page too.</summary>
    public static bool IsStream(HttpRequest request) =>
        QueryParameters.Flag(request, "stream")
        ?? !request.Headers.Accept.ToString().Contains("application/json", StringComparison.Ordinal);

    public bool Includes(Event each) =>
        !each.IsErased && (_types.Count == 0 || _types.Contains(each.Type)) && (_keys.Count == 0 || _keys.Contains(each.Key));

    public IEnumerable<EventReply> Of(IEnumerable<Event> events) =>
        events.Where(Includes).Select(each => new EventReply(each, CloudEventOf: _cloudEventsOf));
}
