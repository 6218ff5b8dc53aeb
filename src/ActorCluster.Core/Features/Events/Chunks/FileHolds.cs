namespace ActorCluster.Core.Events.Chunks;

/// <summary>Keeps files readable until it is disposed, even if they are deleted.</summary>
internal sealed class FileHolds : IDisposable
{
    private readonly List<IDisposable> _holds = [];

    public FileHolds(IEnumerable<IEventFile> files)
    {
        try
        {
            foreach (var file in files)
            {
                Hold(file);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _holds.ForEach(hold => hold.Dispose());
        _holds.Clear();
    }

    private void Hold(IEventFile file)
    {
        try
        {
            _holds.Add(file.Hold());
        }
        catch (Exception cause) when (file is IBatchFile missing && missing.IsDamage(cause))
        {
            // Each read of the missing file fails by itself, and can name its events.
        }
    }
}
