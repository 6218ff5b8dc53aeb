using ActorCluster.Core.Raft.Membership;

namespace ActorCluster.Core.Raft;

/// <summary>
/// The cluster's members and their voting status (§6), as a log entry records them. All quorums are computed here. Immutable.
/// <para>
/// Only voters form quorums. While the set of voters changes, the configuration is joint (C_old,new), and a quorum needs a majority of the
/// old voters and a majority of the new voters. For example, with voters a b d and outgoing voters a b c, {a, b} is a quorum. {a, d} is
/// not, because b and c could form a separate majority of the old voters. Learners receive the whole log but never count toward a quorum.
/// </para>
/// </summary>
internal sealed class Configuration
{
    /// <summary>A leader adds no member beyond this many, voters and learners together.</summary>
    public static readonly int MaxMembers = 50;

    /// <summary>The empty configuration, used for a log without a configuration entry. No set of nodes is a quorum in it.</summary>
    public static readonly Configuration None = new((IEnumerable<MemberInfo>)[]);

    private readonly NodeId[] _voters;
    private readonly NodeId[] _outgoing;
    private readonly NodeId[] _learners;
    private readonly NodeId[] _electorate;
    private readonly MemberInfo[] _members;

    /// <summary>Creates a configuration of initial members from their names alone.</summary>
    /// <param name="voters">The voters, in any order and without duplicates.</param>
    /// <exception cref="ArgumentException">A voter is named twice.</exception>
    public Configuration(IEnumerable<NodeId> voters)
        : this(voters.Select(MemberInfo.Founder))
    {
    }

    /// <param name="voters">The voters (C_new during a change), in any order and without duplicates.</param>
    /// <param name="outgoing">
    /// The voters before the change in progress (C_old); null or empty if there is no change. A voter that stays is in both lists.
    /// </param>
    /// <param name="learners">The members without a vote. They must not be in the other lists.</param>
    /// <exception cref="ArgumentException">
    /// A member appears twice in one list, a learner is also a voter, or two members have the same ID.
    /// </exception>
    public Configuration(IEnumerable<MemberInfo> voters, IEnumerable<MemberInfo>? outgoing = null, IEnumerable<MemberInfo>? learners = null)
    {
        MemberInfo[] incoming = [.. voters], old = [.. outgoing ?? []], learning = [.. learners ?? []];
        _voters = Names(incoming);
        _outgoing = Names(old);
        _learners = Names(learning);
        _electorate = old.Length == 0 ? _voters : [.. _voters.Union(_outgoing).Order()];
        _members = [.. incoming.Concat(old.ExceptBy(_voters, member => member.Name)).Concat(learning).OrderBy(member => member.Name)];
        CheckNames(_voters);
        CheckNames(_outgoing);
        CheckNames([.. _members.Select(member => member.Name)]);
        if (_members.Select(member => member.Id).Distinct().Count() < _members.Length)
        {
            throw new ArgumentException("two members have one id");
        }
    }

    /// <summary>The voters (C_new during a change), sorted by name.</summary>
    public IReadOnlyList<NodeId> Voters => _voters;

    /// <summary>The voters before the change in progress (C_old), sorted by name; empty if there is no change.</summary>
    public IReadOnlyList<NodeId> Outgoing => _outgoing;

    /// <summary>The members without a vote, sorted by name.</summary>
    public IReadOnlyList<NodeId> Learners => _learners;

    /// <summary>All members whose vote counts now, sorted by name: the voters and the outgoing voters.</summary>
    public IReadOnlyList<NodeId> Electorate => _electorate;

    /// <summary>All members that receive the log, sorted by name.</summary>
    public IReadOnlyList<MemberInfo> Members => _members;

    /// <summary>Whether the set of voters is changing. A quorum then needs a majority of both the old and the new voters.</summary>
    public bool IsJoint => _outgoing.Length > 0;

    /// <summary>Whether the member's vote counts now.</summary>
    public bool IsVoter(NodeId node) => Array.IndexOf(_electorate, node) >= 0;

    /// <summary>Whether the member is a learner, which receives the log but has no vote.</summary>
    public bool IsLearner(NodeId node) => Array.IndexOf(_learners, node) >= 0;

    /// <summary>Finds a member by name; null if there is none.</summary>
    public MemberInfo? Find(NodeId node) => Array.Find(_members, member => member.Name == node);

    /// <summary>Finds a member by ID; null if there is none.</summary>
    public MemberInfo? Find(ulong id) => Array.Find(_members, member => member.Id == id);

    /// <summary>
    /// Whether the set contains a majority of the voters and, in a joint configuration, of the outgoing voters. Other nodes in the set are
    /// ignored.
    /// </summary>
    public bool IsQuorum(IReadOnlySet<NodeId> set) => IsQuorum(set.Contains);

    /// <summary>Whether a predicate holds for a majority of the voters and, in a joint configuration, of the outgoing voters.</summary>
    /// <param name="isMeant">The predicate, called for each voter.</param>
    public bool IsQuorum(Func<NodeId, bool> isMeant) => IsMajority(_voters, isMeant) && (!IsJoint || IsMajority(_outgoing, isMeant));

    /// <summary>The highest index that a quorum has stored; zero if there are no voters.</summary>
    /// <param name="match">Returns a voter's match index.</param>
    public LogIndex CommittedIndex(Func<NodeId, LogIndex> match) => ReachedByQuorum(match);

    /// <summary>
    /// The highest value that a quorum has reached, such as a log index or a time on the leader's clock; the default if there are no
    /// voters.
    /// </summary>
    /// <param name="reached">Returns the value that a voter has reached.</param>
    public T ReachedByQuorum<T>(Func<NodeId, T> reached)
        where T : unmanaged, IComparable<T>
    {
        if (_voters.Length == 0)
        {
            return default;
        }

        var byVoters = ReachedByMajority(_voters, reached);
        if (!IsJoint)
        {
            return byVoters;
        }

        var byOutgoing = ReachedByMajority(_outgoing, reached);
        return byVoters.CompareTo(byOutgoing) < 0 ? byVoters : byOutgoing;
    }

    /// <summary>The payload of a <see cref="EntryKind.Configuration"/> entry.</summary>
    public ReadOnlyMemory<byte> Encode() => ConfigurationCoding.Encode(this);

    /// <summary>Reads what <see cref="Encode"/> wrote, in this version or an earlier one.</summary>
    /// <exception cref="FormatException">The bytes are not a valid configuration in a known format version.</exception>
    public static Configuration Decode(ReadOnlySpan<byte> bytes) => ConfigurationCoding.Decode(bytes);

    public override string ToString()
    {
        var text = string.Join(",", _voters);
        if (IsJoint)
        {
            text += $" (before {string.Join(",", _outgoing)})";
        }

        return _learners.Length == 0 ? text : $"{text} learners {string.Join(",", _learners)}";
    }

    private static bool IsMajority(NodeId[] voters, Func<NodeId, bool> isMeant)
    {
        var count = 0;
        foreach (var node in voters)
        {
            if (isMeant(node))
            {
                count++;
            }
        }

        return count > voters.Length / 2;
    }

    /// <summary>
    /// The highest value that a majority has reached. In ascending order it is at index (length - 1) / 2: for 1 3 5 7, it is 3.
    /// </summary>
    private static T ReachedByMajority<T>(NodeId[] voters, Func<NodeId, T> reached)
        where T : unmanaged, IComparable<T>
    {
        var values = voters.Length <= 16 ? stackalloc T[voters.Length] : new T[voters.Length];
        for (var i = 0; i < voters.Length; i++)
        {
            values[i] = reached(voters[i]);
        }

        values.Sort();
        return values[(voters.Length - 1) / 2];
    }

    private static NodeId[] Names(MemberInfo[] members) => [.. members.Select(member => member.Name).Order()];

    private static void CheckNames(NodeId[] sorted)
    {
        for (var i = 1; i < sorted.Length; i++)
        {
            if (sorted[i] == sorted[i - 1])
            {
                throw new ArgumentException($"{sorted[i]} is named twice");
            }
        }
    }
}
