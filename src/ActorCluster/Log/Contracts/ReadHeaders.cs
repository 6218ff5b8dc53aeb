using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace ActorCluster;

/// <summary>
/// The headers with which a read requests a consistency level and its answer reports the guarantee. gRPC metadata and HTTP headers use the
/// same names. An answer carries <c>actorcluster-consistency</c>, <c>-term</c>, <c>-leader</c>, <c>-revision</c>, <c>-applied</c> and, if
/// the node can prove an age, <c>-age</c>.
/// </summary>
internal static class ReadHeaders
{
    /// <summary>The header for the consistency level: linearizable, lease, bounded or local.</summary>
    public const string Consistency = "actorcluster-consistency";

    /// <summary>
    /// The request header for the maximum age, such as 500ms or 2s. A bounded read requires this header. If the request names no level,
    /// this header makes the read bounded.
    /// </summary>
    public const string MaxAge = "actorcluster-max-age";

    /// <summary>The request header for the lowest revision that the answer may come from.</summary>
    public const string MinRevision = "actorcluster-min-revision";

    /// <summary>
    /// The response header for the maximum age of the answer's data, in whole milliseconds, such as 12ms. Absent if the node cannot prove
    /// an age.
    /// </summary>
    public const string ProvedAge = "actorcluster-age";

    /// <summary>The names of all consistency levels, as used in headers.</summary>
    public static IReadOnlyList<string> Levels { get; } = [.. Enum.GetValues<Consistency>().Select(Word)];

    /// <summary>Returns the name of a consistency level, as used in headers.</summary>
    public static string Word(Consistency level) =>
        level == ActorCluster.Consistency.Linearizable ? "linearizable" : level.ToString().ToLowerInvariant();

    /// <summary>Parses the read requirements in a request's headers.</summary>
    /// <param name="headers">The request's headers.</param>
    /// <param name="otherwise">The level to use if the headers name none.</param>
    /// <exception cref="FormatException">A header is invalid. The message names the header and the problem.</exception>
    internal static ReadDemand Read(IHeaderDictionary headers, Consistency otherwise)
    {
        var (level, age, revision) = (headers[Consistency].ToString(), headers[MaxAge].ToString(), headers[MinRevision].ToString());
        if (level.Length + age.Length + revision.Length == 0)
        {
            return otherwise;
        }

        var consistency = level.Length > 0 ? Level(level) : age.Length > 0 ? ActorCluster.Consistency.Bounded : otherwise;
        var demand = new ReadDemand(consistency, age.Length > 0 ? Age(age) : TimeSpan.Zero, revision.Length > 0 ? Revision(revision) : 0);
        return demand.Error is { } error ? throw new FormatException(error) : demand;
    }

    /// <exception cref="FormatException">The text is not a duration, or the duration is zero.</exception>
    internal static TimeSpan Age(string text) =>
        Duration(text) ?? throw new FormatException($"{MaxAge} is '{text}'; give an age like 500ms or 2s");

    /// <summary>
    /// Parses a duration such as 500ms, 1.5s or 1h30m. Returns null if the text is not a duration, or the duration is zero.
    /// </summary>
    public static TimeSpan? Duration(string text) => DurationText.Parse(text) is { Ticks: > 0 } duration ? duration : null;

    /// <summary>Writes an answer's level, term, revision, applied index, leader and age to the response headers.</summary>
    internal static void Prove(IHeaderDictionary headers, ReadAnswer answer)
    {
        headers[Consistency] = Word(answer.Level);
        headers["actorcluster-term"] = answer.Term.ToString();
        headers["actorcluster-revision"] = answer.Revision.ToString(CultureInfo.InvariantCulture);
        headers["actorcluster-applied"] = answer.Applied.ToString();
        if (answer.Leader is { } leader)
        {
            headers["actorcluster-leader"] = leader.Name;
        }

        if (answer.Age is { } age)
        {
            headers[ProvedAge] = string.Create(CultureInfo.InvariantCulture, $"{(long)Math.Ceiling(age.TotalMilliseconds)}ms");
        }
    }

    private static Consistency Level(string word) =>
        Enum.GetValues<Consistency>().Where(level => Word(level) == word).Select(level => (Consistency?)level).FirstOrDefault()
        ?? throw new FormatException($"{Consistency} is '{word}'; it must be one of: {string.Join(", ", Levels)}");

    private static long Revision(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var revision)
            ? revision
            : throw new FormatException($"{MinRevision} is '{text}'; give a revision, a whole number");
}
