namespace ActorCluster.TestSupport;

/// <summary>The tests that a run includes. The environment variable TIER chooses them.</summary>
/// <param name="IsLong">Adds the tests marked <see cref="LongAttribute"/>, and the larger counts of <see cref="Pick"/>.</param>
/// <param name="Slice">The part of the tests to run, from 1.</param>
/// <param name="Slices">The number of parts.</param>
public sealed record Tier(bool IsLong, int Slice = 1, int Slices = 1)
{
    private const int MaxSeedOffset = 1_000_000_000;

    // A recording run rewrites the files as its classes pass, and all slices of one process must agree on one plan.
    private static readonly Lazy<Dictionary<string, double>> DefaultDurations = new(() => ReadDurations(isLong: false));
    private static readonly Lazy<Dictionary<string, double>> LongDurations = new(() => ReadDurations(isLong: true));

    public static Tier Current => Parse(Environment.GetEnvironmentVariable("TIER"));

    /// <summary>The seconds of each class. One that the long tier has not recorded counts with its time in the default tier.</summary>
    internal Dictionary<string, double> Durations => (IsLong ? LongDurations : DefaultDurations).Value;

    private SlicePlan Plan => field ??= new(Durations, Slices);

    /// <summary>A number of seeds or a size for the tier of this run.</summary>
    public static T Pick<T>(T quick, T full) => Current.IsLong ? full : quick;

    /// <summary>
    /// The seeds of a simulation. The environment variable SEED_OFFSET is added to each, so that the nightly run explores new ones. A test
    /// that must find a planted bug counts its own seeds instead.
    /// </summary>
    /// <param name="first">The first seed without an offset.</param>
    /// <param name="count">How many seeds follow from there.</param>
    /// <param name="failedOnce">The seeds that have found a bug. They always run.</param>
    public static IEnumerable<int> Seeds(int first, int count, params int[] failedOnce) =>
        failedOnce.Union(Enumerable.Range(first + ParseSeedOffset(Environment.GetEnvironmentVariable("SEED_OFFSET")), count));

    /// <exception cref="FormatException">The string is no such number.</exception>
    public static int ParseSeedOffset(string? text) => text switch
    {
        null or "" => 0,
        _ when int.TryParse(text, out var offset) && offset is >= 0 and <= MaxSeedOffset => offset,
        _ => throw new FormatException($"SEED_OFFSET is '{text}'; use a number from 0 to {MaxSeedOffset}"),
    };

    /// <exception cref="FormatException">The string names no tier.</exception>
    public static Tier Parse(string? text) => text?.Split(':', '/') switch
    {
        null or [""] or ["default"] => new(IsLong: false),
        ["long"] => new(IsLong: true),
        ["long", var k, var n] when int.TryParse(k, out var slice) && int.TryParse(n, out var slices) && slice >= 1 && slice <= slices =>
            new(IsLong: true, slice, slices),
        _ => throw new FormatException($"TIER is '{text}'; use default, long, or a slice such as long:3/16"),
    };

    /// <summary>A slice has whole classes, because their tests share fixtures.</summary>
    public bool Includes(string className, bool isLong) => (IsLong || !isLong) && (Slices == 1 || Plan.SliceOf(className) == Slice);

    private static Dictionary<string, double> ReadDurations(bool isLong) =>
        ClassDurations.Read(isLong).UnionBy(ClassDurations.Read(isLong: false), each => each.Key).ToDictionary();
}
