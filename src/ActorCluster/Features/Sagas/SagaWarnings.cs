using Akka.Event;

namespace ActorCluster.Sagas;

/// <summary>What the leader has noticed of sagas in C#, for the node's status and log. Safe for use by many threads at once.</summary>
internal sealed class SagaWarnings(TimeProvider time, ILoggingAdapter log)
{
    private const int MaxShown = 10;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (DateTimeOffset Until, string Detail)> _warnings = [];

    /// <param name="text">It is shown without a login, so it quotes only what a definition says.</param>
    /// <param name="duration">How long it is shown.</param>
    /// <param name="detail">Follows the text, and may quote a saga.</param>
    public void Show(string text, TimeSpan duration, string detail = "")
    {
        var now = time.GetUtcNow();
        lock (_gate)
        {
            var shownUntil = _warnings.GetValueOrDefault(text).Until;
            if (shownUntil <= now)
            {
                log.Warning("{0}{1}", text, detail);
            }

            if (shownUntil < now + duration)
            {
                _warnings[text] = (now + duration, detail);
            }
        }
    }

    public string[] Current(bool withCauses)
    {
        lock (_gate)
        {
            var shown = _warnings.Where(each => each.Value.Until > time.GetUtcNow()).Take(MaxShown);
            return [.. shown.Select(each => withCauses ? each.Key + each.Value.Detail : each.Key)];
        }
    }
}
