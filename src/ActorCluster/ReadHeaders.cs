using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace ActorCluster;

/// <summary>
/// How a read asks for its level and how its answer proves what it got, on every interface: gRPC metadata and HTTP headers have the same names. An answer says
/// <c>actorcluster-consistency</c>, <c>-term</c>, <c>-leader</c>, <c>-revision</c>, <c>-applied</c> and <c>-age</c> (where it can prove one).
/// </summary>
public static class ReadHeaders
{
    /// <summary>linearizable, lease, bounded or local.</summary>
    public const string Consistency = "actorcluster-consistency";

    /// <summary>The greatest age, like 500ms or 2s; bounded without it is an error, and it alone means bounded.</summary>
    public const string MaxAge = "actorcluster-max-age";

    /// <summary>The least revision that the answer must come from.</summary>
    public const string MinRevision = "actorcluster-min-revision";

    /// <summary>Of an answer: how old what it shows is at most, in whole milliseconds, like 12ms; absent where nobody can say.</summary>
    public const string ProvedAge = "actorcluster-age";

    /// <summary>The words for levels.</summary>
    public static IReadOnlyList<string> Levels { get; } = [.. Enum.GetValues<Consistency>().Select(Word)];

    /// <summary>The word for a level.</summary>
    public static string Word(Consistency level) =>
        level == ActorCluster.Consistency.Linearizable ? "linearizable" : level.ToString().ToLowerInvariant();

    /// <summary>What the headers of a request ask for.</summary>
    /// <param name="headers">The request's.</param>
    /// <param name="otherwise">The level where they name none.</param>
    /// <exception cref="FormatException">A header is not what it must be; the message says which and how.</exception>
    internal static ReadDemand Read(IHeaderDictionary headers, Consistency otherwise)
    {
        var (level, age, revision) = (headers[Consistency].ToString(), headers[MaxAge].ToString(), headers[MinRevision].ToString());
        if (level.Length + age.Length + revision.Length == 0)
        {
            return otherwise;
        }

        var consistency = level.Length > 0 ? Level(level) : age.Length > 0 ? ActorCluster.Consistency.Bounded : otherwise;
        var asked = new ReadDemand(consistency, age.Length > 0 ? Age(age) : TimeSpan.Zero, revision.Length > 0 ? Revision(revision) : 0);
        return asked.Error is { } error ? throw new FormatException(error) : asked;
    }

    /// <exception cref="FormatException">The text is no length of time, or it is zero.</exception>
    internal static TimeSpan Age(string text) => Duration(text) ?? throw new FormatException($"{MaxAge} is '{text}'; give an age like 500ms or 2s");

    /// <summary>A length of time such as 500ms, 1.5s or 1h30m. Null: the text is no such time, or it is zero.</summary>
    public static TimeSpan? Duration(string text) => DurationText.Parse(text) is { Ticks: > 0 } duration ? duration : null;

    /// <summary>Says in the headers of a response what its answer rests on.</summary>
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
