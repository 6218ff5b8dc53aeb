namespace ActorCluster.Admission;

/// <summary>Refuses all writes at a node whose cluster was replaced by a standby or a restore. A file keeps that across restarts.</summary>
internal sealed class PromotionFence(string nodeFolder)
{
    public const string Refusal =
        "a standby was promoted or the archive was restored in place of this cluster, which takes no more writes: use the new cluster";

    private const string FileName = "superseded";

    private volatile bool _isRaised = File.Exists(Path.Combine(nodeFolder, FileName));

    public bool IsRaised => _isRaised;

    public void Raise() => _isRaised = true;

    public void Save()
    {
        if (Path.Combine(nodeFolder, FileName) is var path && !File.Exists(path))
        {
            File.WriteAllText(path, Refusal);
            DiskFlush.FlushFolder(nodeFolder);
        }
    }
}
