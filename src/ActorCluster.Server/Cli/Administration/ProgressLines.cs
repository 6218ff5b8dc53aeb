using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Administration;

/// <summary>Prints a line for each twentieth of a long task. A small task prints nothing.</summary>
internal sealed class ProgressLines(string verb)
{
    private const long SmallestStepBytes = 16 << 20;

    private long _shownBytes;

    /// <summary>For a task of unknown size.</summary>
    public void Show(long doneBytes)
    {
        if (doneBytes - _shownBytes >= Math.Max(SmallestStepBytes, _shownBytes / 4))
        {
            _shownBytes = doneBytes;
            Stdio.Error.WriteLine($"{verb} {doneBytes >> 20} MiB");
        }
    }

    public void Show(long doneBytes, long totalBytes)
    {
        if (doneBytes - _shownBytes >= Math.Max(SmallestStepBytes, totalBytes / 20))
        {
            _shownBytes = doneBytes;
            Stdio.Error.WriteLine($"{verb} {doneBytes >> 20} of {Math.Max(doneBytes, totalBytes) >> 20} MiB");
        }
    }
}
