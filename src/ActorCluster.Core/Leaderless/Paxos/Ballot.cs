namespace ActorCluster.Core.Paxos;

/// <summary>
/// The number of one proposal. Rounds come first; then the proposer and the start of its process, so that no two proposals ever share one,
/// also after a restart.
/// </summary>
/// <param name="Round">Above every round that the proposer has heard of.</param>
/// <param name="Proposer">The node that proposes.</param>
/// <param name="Start">Drawn for each start of that node.</param>
internal readonly record struct Ballot(long Round, NodeId Proposer, ulong Start) : IComparable<Ballot>
{
    /// <summary>Below every proposal.</summary>
    public static readonly Ballot Zero = new(0, new NodeId(""), 0);

    /// <inheritdoc />
    public int CompareTo(Ballot other)
    {
        if (Round != other.Round)
        {
            return Round.CompareTo(other.Round);
        }

        var byName = Proposer.CompareTo(other.Proposer);
        return byName != 0 ? byName : Start.CompareTo(other.Start);
    }

    public static bool operator <(Ballot a, Ballot b) => a.CompareTo(b) < 0;
    public static bool operator >(Ballot a, Ballot b) => a.CompareTo(b) > 0;
    public static bool operator <=(Ballot a, Ballot b) => a.CompareTo(b) <= 0;
    public static bool operator >=(Ballot a, Ballot b) => a.CompareTo(b) >= 0;

    /// <inheritdoc />
    public override string ToString() => $"{Round}.{Proposer}";
}
