using System.Collections.Concurrent;
using ActorCluster.Archive.Writing;
using ActorCluster.ObjectStores;
using ActorCluster.Settings;

namespace ActorCluster.Archive;

/// <summary>The archive's store at a node, and the progress of the spaces that the node holds.</summary>
/// <param name="settings">The settings.</param>
/// <param name="isHosted">Whether the node still holds a group.</param>
/// <param name="wakeSpaces">Wakes the node's sleeping spaces.</param>
/// <param name="time">The real time.</param>
internal sealed class NodeArchive(ArchiveSettings settings, Func<ulong, bool> isHosted, Action wakeSpaces, TimeProvider time)
{
    private const int MaxNamed = 5;

    private static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan GapWarningLasts = TimeSpan.FromDays(1);

    private readonly ConcurrentDictionary<(string Space, ulong? Group), ProgressTracker> _trackers = [];
    private long _emptiedUnixMs;

    public IObjectStore Store { get; } = ObjectStore.Open(settings.Location, settings.KeyFile, mustExist: settings.RestoresWhenEmpty);

    public ArchiveSettings Settings => settings;

    public TimeProvider Time => time;

    /// <summary>When the node last found the archive emptied; 0 if it never has.</summary>
    public long EmptiedUnixMs => Volatile.Read(ref _emptiedUnixMs);

    public long NowUnixMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Changes when the key is rotated.</summary>
    public string KeyId => settings.KeyFile is { } file ? KeyFile.IdOf(KeyFile.Read(file).Keys[0]) : "plain";

    public TimeSpan Lag => Hosted().Select(each => each.Tracker.Lag).DefaultIfEmpty().Max();

    /// <summary>The time since the newest gap within the window; null without one.</summary>
    public TimeSpan? GapAge => Hosted().Min(each => GapAgeOf(each.Tracker));

    public ProgressTracker TrackerOf(string space, ulong? group) => _trackers.GetOrAdd((space, group), _ => new(time));

    public bool IsLate(ProgressTracker tracker) => tracker.Lag > LateAfter + (2 * settings.Every);

    /// <summary>Forgets what the store had, so that each space's leader looks again and writes what is missing.</summary>
    public void BeginAgain()
    {
        Volatile.Write(ref _emptiedUnixMs, NowUnixMs);
        foreach (var (_, tracker) in Hosted())
        {
            tracker.Update(_ => new());
        }

        wakeSpaces();
    }

    public IEnumerable<Concern> Warnings(bool withCauses)
    {
        const string Advice = "'archive list' shows the times that can be restored";
        if (NowUnixMs - EmptiedUnixMs < GapWarningLasts.TotalMilliseconds)
        {
            yield return new($"the archive was emptied or replaced, and is written anew: {Advice}");
        }

        if (LagWarning(withCauses) is { } late)
        {
            yield return new(late) { Kind = "archive" };
        }

        if (Name(tracker => GapAgeOf(tracker) < GapWarningLasts, withCauses) is { } broken)
        {
            yield return new($"the archive has a gap{broken}: {Advice}") { Kind = "archive" };
        }
    }

    public string? LagWarning(bool withCauses) => Name(IsLate, withCauses) is { } late
        ? $"the archive lags by more than {LateAfter.TotalSeconds} s{late}: a restore would lack the latest writes"
        : null;

    private string? Name(Func<ProgressTracker, bool> isAffected, bool withCauses) =>
        Hosted().Where(each => isAffected(each.Tracker)).ToList() switch
        {
            [] => null,
            _ when !withCauses => "",
            { Count: > MaxNamed } many => $" in {many.Count} spaces",
            var few => $" in space {string.Join(", ", few.Select(each => each.Space).Order(StringComparer.Ordinal))}",
        };

    private TimeSpan? GapAgeOf(ProgressTracker tracker) =>
        TimeSpan.FromMilliseconds(NowUnixMs - tracker.Progress.GapUnixMs) is var age && age < settings.Keep ? age : null;

    public IEnumerable<(string Space, ProgressTracker Tracker)> Hosted()
    {
        foreach (var (key, tracker) in _trackers)
        {
            if (key.Group is { } group && !isHosted(group))
            {
                _trackers.TryRemove(key, out _);
            }
            else
            {
                yield return (key.Space, tracker);
            }
        }
    }
}
