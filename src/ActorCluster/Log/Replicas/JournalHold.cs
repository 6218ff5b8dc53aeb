using ActorCluster.Admission;
using ActorCluster.Background;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Peers;
using ActorCluster.Replication.Persistence;
using ActorCluster.Settings;
using Akka.Actor;

namespace ActorCluster.Replicas;

/// <summary>
/// Decides which compacted entries the journal holds. Any member may lead next, so each holds an entry until the leader says that all
/// members and readers have it, or until the budget ends. A healthy cluster therefore holds nothing for longer than a moment. Thread-safe.
/// </summary>
internal sealed class JournalHold(
    RaftSettings settings, NodeView view, IPeerCalls peers, LogActors actors, DiskReserve disk, ITimeProvider clock) : IHoldPolicy
{
    public static readonly Question<NoArguments, Need> Question = new("journal-hold", TimeSpan.FromSeconds(1));

    private static readonly TimeSpan ReviewEvery = TimeSpan.FromSeconds(1);

    private readonly List<Func<LogIndex>> _readers = [];
    private volatile Need _ofLeader = new(0);
    private volatile HeldEntries? _held;
    private long _roomBytes = long.MaxValue;

    /// <summary>The journal holds further entries, so <see cref="ReviewAsync"/> is due.</summary>
    public event Action? Grown;

    /// <summary>Null if nothing is held.</summary>
    public HeldEntries? Held => _held;

    public HoldLimits Limits => new(
        new((OwnNeed() ?? _ofLeader).After),
        Math.Min(settings.MaxHoldBytes, Volatile.Read(ref _roomBytes)),
        (clock.Now - settings.MaxHoldAge).ToUnixTimeMilliseconds());

    /// <inheritdoc cref="ICommittedEntries.Hold"/>
    public void AddReader(Func<LogIndex> neededAfter) => _readers.Add(neededAfter);

    public void Show(HeldEntries? held)
    {
        var hasGrown = held is not null && held.Through != _held?.Through;
        _held = held;
        if (hasGrown)
        {
            Grown?.Invoke();
        }
    }

    /// <summary>Null unless this member leads. A member that has not replied in this term needs everything.</summary>
    public Need? OwnNeed()
    {
        if (view.Member is not { LeaderRules: { } leader } member)
        {
            return null;
        }

        var ofMembers = leader.Followers.Select(follower => follower.Match).Append(member.Commit);
        return new(ofMembers.Concat(_readers.Select(neededAfter => neededAfter())).Min(index => index.Value));
    }

    /// <summary>Measures the disk, asks the leader, and lets the journal release entries.</summary>
    public async Task<NextRun> ReviewAsync(CancellationToken cancellation)
    {
        if (_held is not { } held)
        {
            Volatile.Write(ref _roomBytes, long.MaxValue);
            return NextRun.WhenWoken;
        }

        // The hold takes at most half of the room that the disk would have without it.
        var spareBytes = disk.SpareBytes;
        Volatile.Write(ref _roomBytes, spareBytes <= 0 ? 0 : (spareBytes / 2) + (held.Bytes / 2));
        if (view.Member.Leader is { } leader && (await peers.AskAsync(leader, Question, default)).Value is { } need)
        {
            _ofLeader = need;
        }

        actors.Journal.Tell(new ReviewHold(), ActorRefs.NoSender);
        return NextRun.After(ReviewEvery);
    }

    /// <summary>Some member or reader lacks the entries after this index.</summary>
    internal sealed record Need(long After);
}
