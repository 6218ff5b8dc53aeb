using System.Collections.Immutable;
using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Spaces;

/// <summary>
/// The default log records what operators have paused: spaces by name, or the whole cluster. A rule cannot read another log, so each log
/// also records whether it is paused itself. Any thread may read.
/// </summary>
internal sealed class PauseTable : IStatePart<PauseTable>
{
    /// <summary>A space's name, <see cref="Cluster"/> or <see cref="OwnLog"/> → nothing.</summary>
    public static readonly Table Rows = new(212);

    private const string Cluster = "*";
    private const string OwnLog = ".";

    private readonly RuleContext _context;
    private volatile ImmutableHashSet<string> _keys;

    private PauseTable(RuleContext context)
    {
        _context = context;
        _keys = [.. context.Store.Rows(Rows, [], []).Select(row => Encoding.UTF8.GetString(row.Key))];
        context.Get<EventStore>().IsPaused = IsOwnLogPaused;
    }

    public static IEnumerable<string> KeysOfPausedCluster => [Cluster, OwnLog];

    public bool IsOwnLogPaused => _keys.Contains(OwnLog);

    public bool IsClusterPaused => _keys.Contains(Cluster);

    /// <summary>The spaces that were paused by name. They stay paused when the cluster resumes.</summary>
    public IReadOnlyList<string> Spaces => [.. _keys.Except(KeysOfPausedCluster).Order(StringComparer.Ordinal)];

    public static PauseTable Open(RuleContext context) => new(context);

    public bool Covers(string space) => IsClusterPaused || _keys.Contains(space);

    /// <summary>For the default log. Null stands for the cluster.</summary>
    public void Set(string? space, bool isPaused)
    {
        Store(space ?? Cluster, isPaused);
        SetOwnLog(Covers(Space.Default));
    }

    public void SetOwnLog(bool isPaused)
    {
        var resumes = IsOwnLogPaused && !isPaused;
        var events = _context.Get<EventStore>();
        Store(OwnLog, isPaused);
        events.IsPaused = isPaused;
        foreach (var topic in resumes ? events.AllTopics : [])
        {
            topic.Retain(_context.NowUnixMs);
        }
    }

    private void Store(string key, bool isPaused)
    {
        if (_keys.Contains(key) == isPaused)
        {
            return;
        }

        if (isPaused)
        {
            _context.Store.Put(Rows, Encoding.UTF8.GetBytes(key), []);
            _keys = _keys.Add(key);
        }
        else
        {
            _context.Store.Delete(Rows, Encoding.UTF8.GetBytes(key));
            _keys = _keys.Remove(key);
        }

        _context.NotifyOnce(new PauseChanged());
    }
}
