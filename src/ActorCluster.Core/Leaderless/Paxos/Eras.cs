using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Paxos;

/// <summary>A member whose acceptor counts. The id tells it from an earlier member of its name, whose promises it does not know.</summary>
internal readonly record struct Voter(NodeId Name, ulong Id);

/// <summary>The time in which one configuration of the log counts for registers.</summary>
/// <param name="Index">Where the configuration stands in the log, or any later index at which it still holds.</param>
/// <param name="Voters">Its voters, in the order of their names.</param>
internal sealed record Era(LogIndex Index, IReadOnlyList<Voter> Voters)
{
    /// <summary>The era of a configuration that is committed and not joint.</summary>
    public static Era Of(LogIndex index, Configuration configuration) =>
        new(index, [.. configuration.Voters.Select(name => new Voter(name, configuration.Find(name)!.Id))]);

    /// <summary>
    /// The eras of all configurations that a log has committed after an index, in their order; as far as it still knows them.
    /// </summary>
    public static IReadOnlyList<Era> CommittedAfter(RaftLog log, LogIndex committed, LogIndex after)
    {
        var eras = new List<Era>();
        var (at, configuration) = log.ConfigurationEntryAt(committed);
        while (at > after)
        {
            if (!configuration.IsJoint && configuration.Voters.Count > 0)
            {
                eras.Insert(0, Of(at, configuration));
            }

            if (at <= log.First)
            {
                break;
            }

            (at, configuration) = log.ConfigurationEntryAt(at.Previous);
        }

        return eras;
    }

    /// <summary>
    /// Whether all voters are of those that the cluster began with. Voters are removed only once a majority knows what registers depend on,
    /// so that a majority of founders always knows whether registers were ever used.
    /// </summary>
    public bool HasFoundersOnly => Voters.All(voter => voter.Id == MemberInfo.FounderId(voter.Name));

    /// <summary>Whether more than half of the voters are in the set.</summary>
    public bool IsQuorum(IReadOnlySet<Voter> set) => Count(set) > Voters.Count / 2;

    /// <summary>Whether all voters are in the set.</summary>
    public bool IsAll(IReadOnlySet<Voter> set) => Count(set) == Voters.Count;

    public bool HasSameVoters(Era other) => Voters.SequenceEqual(other.Voters);

    /// <summary>
    /// Whether at most one voter came or went, so that every majority of the one shares a voter with every majority of the other.
    /// </summary>
    public bool IsNextTo(Era other) => Voters.Except(other.Voters).Count() + other.Voters.Except(Voters).Count() <= 1;

    /// <summary>How many of the voters are in the set.</summary>
    public int Count(IReadOnlySet<Voter> set)
    {
        var count = 0;
        for (var i = 0; i < Voters.Count; i++)
        {
            if (set.Contains(Voters[i]))
            {
                count++;
            }
        }

        return count;
    }
}

/// <summary>
/// The eras in which registers may stand that were not accepted again since. An acceptor that has entered an era takes nothing of an
/// earlier one. A proposal of the last era hears a majority of each of them first, and is accepted by a majority of the last. Once every
/// register is accepted in the last one it is settled, and the earlier ones count no more. Immutable.
/// <para>
/// For example: settled with voters a b c, then d joins. A majority of a b c d has a voter in common with every majority of a b c, so that
/// it alone is heard. Where e joins before that is settled, a majority of a b c d and one of a b c d e are heard.
/// </para>
/// </summary>
/// <param name="Settled">No register stands in an earlier era than this one; zero where that is not known.</param>
/// <param name="All">In the order of their indexes; the settled one first, where there is one.</param>
internal sealed record Eras(LogIndex Settled, IReadOnlyList<Era> All)
{
    /// <summary>Of a member that has never heard of a register.</summary>
    public static readonly Eras None = new(LogIndex.Zero, []);

    public Era? Current => All.Count == 0 ? null : All[^1];

    /// <summary>The last one's index; zero for none.</summary>
    public LogIndex Index => Current?.Index ?? LogIndex.Zero;

    public bool IsSettled => All.Count == 1 && Settled == Index;

    /// <summary>The voters of all of them.</summary>
    public IEnumerable<Voter> Voters => All.Count == 1 ? All[0].Voters : All.SelectMany(era => era.Voters).Distinct();

    /// <summary>Another era begins, after all that are here.</summary>
    public Eras With(Era era) => this with { All = [.. All, era] };

    /// <summary>Every register that there may be stands in this era or a later one.</summary>
    public Eras SettledAt(LogIndex index) => new(index, [.. All.Where(era => era.Index >= index)]);

    /// <summary>What two know together.</summary>
    public Eras Merge(Eras other)
    {
        if (IsSame(other))
        {
            return this;
        }

        var settled = Settled > other.Settled ? Settled : other.Settled;
        var all = All.UnionBy(other.All, era => era.Index).Where(era => era.Index >= settled);
        return new Eras(settled, [.. all.OrderBy(era => era.Index)]);
    }

    public bool IsSame(Eras other) =>
        ReferenceEquals(this, other)
        || (Settled == other.Settled && All.Select(era => era.Index).SequenceEqual(other.All.Select(era => era.Index)));

    /// <summary>
    /// Whether these voters together know every register that was ever chosen, and let none be chosen in an earlier era any more.
    /// </summary>
    public bool IsCovered(IReadOnlySet<Voter> heard)
    {
        var isFirstCovered = All.Count > 1 && Settled == All[0].Index && All[1].IsNextTo(All[0]);
        for (var i = isFirstCovered ? 1 : 0; i < All.Count; i++)
        {
            if (!All[i].IsQuorum(heard))
            {
                return false;
            }
        }

        return All.Count > 0;
    }

    /// <inheritdoc />
    public override string ToString() => $"{string.Join(", ", All.Select(era => $"{era.Index}: {string.Join(" ", era.Voters.Select(voter => voter.Name))}"))}, settled {Settled}";
}
