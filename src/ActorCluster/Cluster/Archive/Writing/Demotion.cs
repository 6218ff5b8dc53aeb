using ActorCluster.Admission;
using ActorCluster.Background;
using ActorCluster.Peers;

namespace ActorCluster.Archive.Writing;

/// <summary>
/// Retires a cluster that the archive has ended. All nodes then refuse writes, and the cluster is paused, so that it does not
/// call the same services as its successor. A node keeps telling the others, because one may be down or join later.
/// </summary>
internal sealed class Demotion(WriteFence fence, PeerCalls peers, Func<CancellationToken, Task> pause)
{
    private static readonly TimeSpan RepeatAfter = TimeSpan.FromSeconds(2);
    private static readonly Question<NoArguments, byte[]> Superseded = new("superseded", RepeatAfter);

    private RunningTask? _task;

    /// <summary>Raised when this process learns of the end: writes are refused by then, and the cluster is not paused yet.</summary>
    public event Action? Began;

    public bool HasHappened => fence.IsRaised;

    public void Start(BackgroundRunner runner)
    {
        _task = runner.Add(new("the retirement of this cluster", TaskRole.Replica, RunAsync)
        {
            First = HasHappened ? NextRun.Now : NextRun.WhenWoken,
            ChangesFiles = true,
        });
        peers.Answer(Superseded, _ =>
        {
            Begin();
            return [];
        });
    }

    public void Begin()
    {
        if (!HasHappened)
        {
            fence.Raise();
            Began?.Invoke();
            _task?.Wake();
        }
    }

    private async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        var telling = peers.AskOthersAsync(Superseded, default);
        fence.Save();
        await Task.WhenAll(telling, pause(cancellation));
        return NextRun.After(RepeatAfter);
    }
}
