using Akka.Event;

namespace ActorCluster.Oidc;

/// <summary>
/// Tells the operator why a token's issuer or audience is wrong. The refusal does not, because anyone can send a token. For the same
/// reason, the values are cut and the lines are limited. Thread-safe.
/// </summary>
internal sealed class MismatchLog(ILoggingAdapter log, TimeProvider time)
{
    public const int MaxLinesPerMinute = 10;

    private const int MaxValueLength = 300;

    private readonly Lock _gate = new();
    private readonly HashSet<string> _logged = [];
    private long _minuteBegan;

    public void Warn(string claim, IEnumerable<string> found, string setting, IEnumerable<string> expected)
    {
        var line = $"An access token is refused: its claim {claim} is {Quoted(found)}, but auth.oidc.{setting} is {Quoted(expected)}";
        lock (_gate)
        {
            if (_logged.Count == 0 || time.GetElapsedTime(_minuteBegan) >= TimeSpan.FromMinutes(1))
            {
                _logged.Clear();
                _minuteBegan = time.GetTimestamp();
            }

            if (_logged.Count == MaxLinesPerMinute || !_logged.Add(line))
            {
                return;
            }
        }

        log.Warning("{0}", line);
    }

    private static string Quoted(IEnumerable<string> values)
    {
        var all = string.Join(", ", values.Where(value => value != "").Select(value => $"'{value}'").DefaultIfEmpty("missing"));
        return PlainText.OneLine(PlainText.Cut(all, MaxValueLength));
    }
}
