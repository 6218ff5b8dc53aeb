using System.IO.Enumeration;

namespace ActorCluster.Client.Values;

/// <summary>Names of spaces, separated by commas. A <c>*</c> stands for any characters.</summary>
internal sealed class SpacePattern
{
    private readonly string[] _parts;

    /// <exception cref="ArgumentException">No space could match a part of it.</exception>
    public SpacePattern(string spaces)
    {
        ArgumentNullException.ThrowIfNull(spaces);
        _parts = spaces.Split(',', StringSplitOptions.TrimEntries);
        try
        {
            Array.ForEach(_parts, part => SpaceScope.Checked(part.Replace('*', 'a')));
        }
        catch (FormatException cause)
        {
            throw new ArgumentException($"'{spaces}' is no pattern of spaces, such as 'acme' or 'tenant-*,demo'", nameof(spaces), cause);
        }
    }

    /// <summary>The parts without a wildcard.</summary>
    public IEnumerable<string> Names => _parts.Where(part => !part.Contains('*'));

    /// <summary>The space, if the pattern is just its name.</summary>
    public string? OnlyName => _parts.Length == 1 ? Names.FirstOrDefault() : null;

    public bool Matches(string space) => Array.Exists(_parts, part => Matches(part, space));

    /// <summary>A wildcard skips a paused space.</summary>
    public bool Serves(string space, bool isPaused) => isPaused ? Names.Contains(space) : Matches(space);

    /// <summary>Whether some name matches both.</summary>
    public bool Overlaps(SpacePattern other) => _parts.Any(own => other._parts.Any(part => Overlap(own, part)));

    public override string ToString() => string.Join(',', _parts);

    private static bool Matches(string part, string space) => FileSystemName.MatchesSimpleExpression(part, space, ignoreCase: false);

    /// <summary>If both have a wildcard, each absorbs the other's middle, so only their beginnings and their ends must agree.</summary>
    private static bool Overlap(string left, string right) => (left.Split('*'), right.Split('*')) switch
    {
        ([_], _) => Matches(right, left),
        (_, [_]) => Matches(left, right),
        var (a, b) => (a[0].StartsWith(b[0], StringComparison.Ordinal) || b[0].StartsWith(a[0], StringComparison.Ordinal))
            && (a[^1].EndsWith(b[^1], StringComparison.Ordinal) || b[^1].EndsWith(a[^1], StringComparison.Ordinal)),
    };
}
