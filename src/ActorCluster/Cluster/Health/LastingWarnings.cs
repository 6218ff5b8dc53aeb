namespace ActorCluster.Health;

/// <summary>Picks the warnings for the node's log: each once, after it has lasted for some checks. For one thread at a time.</summary>
internal sealed class LastingWarnings
{
    public const int ChecksUntilLogged = 3;

    private Dictionary<string, int> _checks = [];

    public List<string> Check(IEnumerable<string> current)
    {
        var warnings = current.DistinctBy(KeyOf).ToDictionary(KeyOf);
        _checks = warnings.Keys.ToDictionary(key => key, key => _checks.GetValueOrDefault(key) + 1);
        return [.. warnings.Where(each => _checks[each.Key] == ChecksUntilLogged).Select(each => each.Value)];
    }

    /// <summary>"3 sagas are stuck" and "4 sagas are stuck" are the same problem, but "read model m1" and "m2" are two.</summary>
    public static string KeyOf(string warning) => string.Join(' ', warning.Split(' ').Where(word => word is not [>= '0' and <= '9', ..]));
}
