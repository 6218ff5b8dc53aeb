using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Topics.Publishing;

/// <summary>What the application has asked a client to add to its events. It is set up before the client is used.</summary>
internal sealed class EventHeaders
{
    private static readonly AsyncLocal<IReadOnlyDictionary<string, string>?> s_cause = new();

    private Action<IDictionary<string, string?>>? _add;
    private string[] _passOn = [];

    /// <summary>The headers of the event that the running handler or activity works for; null in any other code.</summary>
    public static IReadOnlyDictionary<string, string>? Cause
    {
        get => s_cause.Value;
        set => s_cause.Value = value;
    }

    public bool IsEmpty => _add is null;

    public static EventHeaders Of(ClusterCalls calls) => calls.State.Get<EventHeaders>();

    public void Register(Action<IDictionary<string, string?>> add, IEnumerable<string> passOn)
    {
        _add += add;
        _passOn = [.. _passOn, .. passOn];
    }

    /// <summary>Headers that were collected earlier, such as those in the tags of a workflow's step.</summary>
    public AddedHeaders? Around(Dictionary<string, string>? all) => all is null ? null : new(all, _passOn);

    /// <summary>Runs the callbacks, so call it in the flow of the application's call. Null if there is nothing to add.</summary>
    /// <param name="cause">Replaces the <see cref="Cause"/> of that flow.</param>
    public AddedHeaders? Collect(IReadOnlyDictionary<string, string>? cause = null)
    {
        if (_add is null)
        {
            return null;
        }

        Dictionary<string, string?> set = [];
        _add(set);
        cause ??= Cause;
        foreach (var name in _passOn)
        {
            set[name] = cause?.GetValueOrDefault(name) ?? set.GetValueOrDefault(name);
        }

        var all = set.Where(header => header.Value is not null).ToDictionary(header => header.Key, header => header.Value!);
        return all.Count == 0 ? null : new(all, _passOn);
    }
}
