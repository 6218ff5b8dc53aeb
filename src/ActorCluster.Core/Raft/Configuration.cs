namespace ActorCluster.Core.Raft;

/// <summary>
/// The members of the cluster and who of them counts (§6), as an entry of the log names them; the only place that counts anything. Immutable.
/// <para>
/// Voters alone make quorums. While the voters change, the configuration is joint (C_old,new): the voters that go out count beside those that come in, and a
/// quorum is a majority of each. For example, with voters a b d and outgoing a b c, {a, b} is a quorum; {a, d} is none, because c and b would be another
/// majority of the old ones. Learners get everything and count for nothing.
/// </para>
/// </summary>
public sealed class Configuration
{
    /// <summary>A leader adds no member beyond this many, voters and learners together.</summary>
    public static readonly int MaxMembers = 50;

    /// <summary>No member at all: what a log without a configuration says. Nobody has a quorum in it.</summary>
    public static readonly Configuration None = new((IEnumerable<MemberInfo>)[]);

    private readonly NodeId[] _voters;
    private readonly NodeId[] _outgoing;
    private readonly NodeId[] _learners;
    private readonly NodeId[] _electorate;
    private readonly MemberInfo[] _members;

    /// <summary>Founders of which only the names are known.</summary>
    /// <param name="voters">Each at most once; any order.</param>
    /// <exception cref="ArgumentException">A voter is named twice.</exception>
    public Configuration(IEnumerable<NodeId> voters)
        : this(voters.Select(MemberInfo.Founder))
    {
    }

    /// <param name="voters">Who votes, and votes alone once the change that is under way is over. Each at most once; any order.</param>
    /// <param name="outgoing">Who voted before the change that is under way; null or empty where none is. One who stays is named in both.</param>
    /// <param name="learners">Who only learns. Nobody here is named in the others.</param>
    /// <exception cref="ArgumentException">A member is named twice in one of them, or is a learner and votes, or two have one id.</exception>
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

    /// <summary>Who votes, and votes alone once the change that is under way is over; in the order of their names.</summary>
    public IReadOnlyList<NodeId> Voters => _voters;

    /// <summary>Who voted before the change that is under way, in the order of their names; empty where none is.</summary>
    public IReadOnlyList<NodeId> Outgoing => _outgoing;

    /// <summary>Who only learns, in the order of their names.</summary>
    public IReadOnlyList<NodeId> Learners => _learners;

    /// <summary>Everybody whose vote counts now: voters and outgoing ones, in the order of their names.</summary>
    public IReadOnlyList<NodeId> Electorate => _electorate;

    /// <summary>Everybody who is to get the log, in the order of their names.</summary>
    public IReadOnlyList<MemberInfo> Members => _members;

    /// <summary>Whether the voters are about to change: a quorum then needs a majority of both.</summary>
    public bool IsJoint => _outgoing.Length > 0;

    /// <summary>Whether the member's vote counts now.</summary>
    public bool IsVoter(NodeId node) => Array.IndexOf(_electorate, node) >= 0;

    /// <summary>Whether the member only learns.</summary>
    public bool IsLearner(NodeId node) => Array.IndexOf(_learners, node) >= 0;

    /// <summary>What is known of a member; null where it is none.</summary>
    public MemberInfo? Find(NodeId node) => Array.Find(_members, member => member.Name == node);

    /// <summary>What is known of the member with an id; null where there is none.</summary>
    public MemberInfo? Find(ulong id) => Array.Find(_members, member => member.Id == id);

    /// <summary>Whether more than half of the voters are in the set, and of the outgoing ones too while there are any; others in it count for nothing.</summary>
    public bool IsQuorum(IReadOnlySet<NodeId> set) => IsQuorum(set.Contains);

    /// <summary>Whether more than half of the voters are meant, and of the outgoing ones too while there are any.</summary>
    /// <param name="isMeant">Asked for each of them.</param>
    public bool IsQuorum(Func<NodeId, bool> isMeant) => IsMajority(_voters, isMeant) && (!IsJoint || IsMajority(_outgoing, isMeant));

    /// <summary>The highest index that a quorum has; zero where nobody votes.</summary>
    /// <param name="match">How far each voter has the log.</param>
    public LogIndex CommittedIndex(Func<NodeId, LogIndex> match) => ReachedByQuorum(match);

    /// <summary>The highest value that a quorum has reached: log indexes, or a leader's own moments. The default where nobody votes.</summary>
    /// <param name="reached">How far each voter is.</param>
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
    /// <exception cref="FormatException">The bytes are not a configuration of a version that is known here.</exception>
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

    private static bool IsMajority(NodeId[] of, Func<NodeId, bool> isMeant)
    {
        var count = 0;
        foreach (var node in of)
        {
            if (isMeant(node))
            {
                count++;
            }
        }

        return count > of.Length / 2;
    }

    /// <summary>Sorted upwards, more than half have reached the value at the place (length - 1) / 2: of 1 3 5 7, it is 3.</summary>
    private static T ReachedByMajority<T>(NodeId[] of, Func<NodeId, T> reached)
        where T : unmanaged, IComparable<T>
    {
        var values = of.Length <= 16 ? stackalloc T[of.Length] : new T[of.Length];
        for (var i = 0; i < of.Length; i++)
        {
            values[i] = reached(of[i]);
        }

        values.Sort();
        return values[(of.Length - 1) / 2];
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
