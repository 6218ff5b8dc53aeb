namespace ActorCluster.Archive.Handovers;

/// <summary>What a <see cref="Predecessor"/> needs of its node.</summary>
internal interface IHandingNode
{
    /// <summary>Refuses writes, and archives all that it has acknowledged. Returns false if it cannot.</summary>
    Task<bool> UploadAsync();

    /// <summary>Refuses writes, also after a restart. A repeat changes nothing.</summary>
    void Release();

    /// <summary>Takes writes again. A repeat changes nothing.</summary>
    void Resume();
}

/// <summary>Carries out the running instance's side of the <see cref="HandoverRule"/>. Steps must not overlap.</summary>
internal sealed class Predecessor(HandoverLog log, IHandingNode node)
{
    private readonly Lock _gate = new();
    private Task<bool>? _upload;
    private bool _isAnnounced;
    private bool _isStopping;

    private PredecessorState State => new(_isAnnounced, Upload, _isStopping);

    private UploadState Upload => _upload switch
    {
        null => UploadState.NotBegun,
        { IsCompleted: false } => UploadState.Running,
        { IsCompletedSuccessfully: true, Result: true } => UploadState.Complete,
        _ => UploadState.Failed,
    };

    /// <summary>Makes the next step write Serving again, if that is the stage. Call it between steps.</summary>
    public void AnnounceAgain() => _isAnnounced = false;

    /// <summary>Reads the log, and writes to it until the rule waits.</summary>
    public async Task<HandoverView> StepAsync(CancellationToken cancellation)
    {
        await log.ReadAsync(cancellation);
        while (Decide() is { } next)
        {
            await log.AppendAsync(next, successor: "", cancellation);
            _isAnnounced |= log.View.Stage == HandoverStage.Serving;
        }

        return log.View;
    }

    /// <summary>Refuses writes for good, at any time. If the upload succeeds, the next step tells the successor.</summary>
    public Task<bool> StopAsync()
    {
        lock (_gate)
        {
            _isStopping = true;
            return _upload = Upload is UploadState.NotBegun or UploadState.Failed ? node.UploadAsync() : _upload!;
        }
    }

    private HandoverStage? Decide()
    {
        lock (_gate)
        {
            if (HandoverRule.MustUpload(log.View))
            {
                _upload ??= node.UploadAsync();
            }
            else if (HandoverRule.MayResume(log.View, State))
            {
                _upload = null;
                node.Resume();
            }

            var next = HandoverRule.OfPredecessor(log.View, State);
            if (next is HandoverStage.Released or HandoverStage.Stopped)
            {
                node.Release();
            }

            return next;
        }
    }
}
