using System.Globalization;

namespace ActorCluster.Client;

/// <summary>How fresh the answer to a read must be. Reads are linearizable unless they say something else.</summary>
public sealed class ReadLevel
{
    private readonly string _word;
    private readonly TimeSpan? _maxAge;
    private readonly long _revision;

    private ReadLevel(string word, TimeSpan? maxAge = null, long revision = 0)
    {
        _word = word;
        _maxAge = maxAge;
        _revision = revision;
    }

    /// <summary>Every write that was acknowledged before the read began is in the answer.</summary>
    public static ReadLevel Linearizable { get; } = new("linearizable");

    /// <summary>The same, if the nodes' clocks keep their stated drift; the leader then answers without asking the others.</summary>
    public static ReadLevel Lease { get; } = new("lease");

    /// <summary>What the node has, however old. It answers also when it is cut off from the others.</summary>
    public static ReadLevel Local { get; } = new("local");

    /// <summary>Whether a follower has to ask its leader for each such read.</summary>
    internal bool NeedsLeader => _word is "linearizable" or "lease";

    internal bool HasRevision => _revision > 0;

    internal IEnumerable<(string Name, string Value)> Headers
    {
        get
        {
            yield return ("actorcluster-consistency", _word);
            if (_maxAge is { } age)
            {
                yield return ("actorcluster-max-age", string.Create(CultureInfo.InvariantCulture, $"{(int)age.TotalMilliseconds}ms"));
            }

            if (HasRevision)
            {
                yield return ("actorcluster-min-revision", _revision.ToString(CultureInfo.InvariantCulture));
            }
        }
    }

    /// <summary>Every write that was acknowledged longer ago than <paramref name="maxAge"/> is in the answer.</summary>
    /// <param name="maxAge">At least a millisecond.</param>
    public static ReadLevel Bounded(TimeSpan maxAge)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxAge, TimeSpan.FromMilliseconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(maxAge, TimeSpan.FromMilliseconds(int.MaxValue));
        return new("bounded", maxAge);
    }

    /// <summary>
    /// The same level, from a node that has <paramref name="revision"/>, which a write has answered: so that you read your own writes.
    /// </summary>
    /// <param name="revision">The revision.</param>
    public ReadLevel Since(long revision) => new(_word, _maxAge, revision);
}
