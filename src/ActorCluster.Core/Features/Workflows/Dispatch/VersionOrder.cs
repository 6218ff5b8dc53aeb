namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>Orders versions: numbers by value, other characters without case. So "" &lt; "2" = "2.0" &lt; "2.9" &lt; "2.10".</summary>
internal static class VersionOrder
{
    public static IComparer<string> Comparer { get; } = Comparer<string>.Create((one, other) => Compare(one, other));

    public static int Compare(ReadOnlySpan<char> one, ReadOnlySpan<char> other)
    {
        one = WithoutZeroParts(one);
        other = WithoutZeroParts(other);
        while (!one.IsEmpty && !other.IsEmpty)
        {
            var areNumbers = char.IsAsciiDigit(one[0]) && char.IsAsciiDigit(other[0]);
            var oneLength = areNumbers ? DigitsOf(one) : 1;
            var otherLength = areNumbers ? DigitsOf(other) : 1;
            var order = areNumbers
                ? CompareNumbers(one[..oneLength].TrimStart('0'), other[..otherLength].TrimStart('0'))
                : one[..1].CompareTo(other[..1], StringComparison.OrdinalIgnoreCase);
            if (order != 0)
            {
                return order;
            }

            one = one[oneLength..];
            other = other[otherLength..];
        }

        return one.Length.CompareTo(other.Length);
    }

    private static ReadOnlySpan<char> WithoutZeroParts(ReadOnlySpan<char> version)
    {
        while (version.EndsWith(".0", StringComparison.Ordinal))
        {
            version = version[..^2];
        }

        return version;
    }

    private static int DigitsOf(ReadOnlySpan<char> text) =>
        text.IndexOfAnyExceptInRange('0', '9') is >= 0 and var length ? length : text.Length;

    private static int CompareNumbers(ReadOnlySpan<char> one, ReadOnlySpan<char> other) =>
        one.Length == other.Length ? one.SequenceCompareTo(other) : one.Length.CompareTo(other.Length);
}
