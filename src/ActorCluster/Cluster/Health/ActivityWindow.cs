namespace ActorCluster.Health;

/// <summary>Turns counters into rates. It takes a sample only when it is asked, so a node that is not watched does nothing.</summary>
internal sealed class ActivityWindow
{
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);

    /// <summary>A browser lets a hidden tab ask once a minute.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(90);

    private readonly Lock _gate = new();
    private readonly List<(TimeSpan At, long[] Counts, long Failed, long Commit)> _samples = [];

    public RecentActivity? Add(TimeSpan now, long[] counts, long failed, long commit)
    {
        using var held = _gate.EnterScope();
        _samples.RemoveAll(sample => now - sample.At > Longest);
        _samples.RemoveRange(0, Math.Max(0, _samples.FindLastIndex(sample => now - sample.At >= Length)));
        if (_samples.Count == 0 || now - _samples[^1].At >= Step)
        {
            _samples.Add((now, counts, failed, commit));
        }

        var first = _samples[0];
        var age = now - first.At;
        return age < Step ? null : new RecentActivity(
            [.. counts.Zip(first.Counts, (count, before) => (count - before) / age.TotalSeconds)],
            (failed - first.Failed) / age.TotalSeconds,
            age >= Length ? first.Commit : 0);
    }
}
