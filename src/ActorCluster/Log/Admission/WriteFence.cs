namespace ActorCluster.Admission;

/// <summary>
/// Refuses all writes at a node. It is <i>raised</i> for good when a standby or a restore has replaced the cluster, and a file keeps that
/// across restarts. It is <i>held</i> for as long as a handover lasts. Thread-safe.
/// </summary>
internal sealed class WriteFence(string nodeFolder)
{
    public const string Ended =
        "a standby was promoted or the archive was restored in place of this cluster, which takes no more writes: use the new cluster";

    public const string Held = "this instance is stopping, or is handing over to a new one: nothing was applied; repeat it later";

    private const string FileName = "superseded";

    private volatile bool _isRaised = File.Exists(Path.Combine(nodeFolder, FileName));
    private int _isHeld;
    private int _passes;

    public bool IsRaised => _isRaised;

    public bool IsHeld => Volatile.Read(ref _isHeld) == 1;

    /// <summary>Whether a write that has entered before a hold may still be on its way.</summary>
    public bool HasPasses => Volatile.Read(ref _passes) > 0;

    public void Raise() => _isRaised = true;

    /// <returns>Whether that is a change.</returns>
    public bool SetHeld(bool isHeld) => Interlocked.Exchange(ref _isHeld, isHeld ? 1 : 0) == (isHeld ? 0 : 1);

    /// <summary>A write counts itself before it checks the hold. So either it sees the hold, or <see cref="HasPasses"/> shows it.</summary>
    public Pass Enter()
    {
        Interlocked.Increment(ref _passes);
        var hold = IsHeld ? Held : null;
        return new(this, IsRaised ? Ended : hold);
    }

    public void Save()
    {
        if (Path.Combine(nodeFolder, FileName) is var path && !File.Exists(path))
        {
            File.WriteAllText(path, Ended);
            DiskFlush.FlushFolder(nodeFolder);
        }
    }

    /// <summary>Dispose of it once, when the write is refused, done, or counted elsewhere.</summary>
    internal readonly struct Pass(WriteFence fence, string? refusal) : IDisposable
    {
        /// <summary>Null if the write may go on.</summary>
        public string? Refusal => refusal;

        public void Dispose() => Interlocked.Decrement(ref fence._passes);
    }
}
