using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Roles;

/// <summary>Combines the requests to shorten the log's tail, so that no request cancels another.</summary>
internal sealed class TailRequests
{
    private LogIndex? _shortUntil;
    private LogIndex _dropsThrough;

    public void Add(RoleMessage.ShortenTail request)
    {
        if (_shortUntil is null || request.Until > _shortUntil)
        {
            _shortUntil = request.Until;
        }

        if (request.DropsThrough > _dropsThrough)
        {
            _dropsThrough = request.DropsThrough;
        }
    }

    /// <summary>The rules' input for a written snapshot. It ends the requests that the snapshot fulfils.</summary>
    public Input.SnapshotTaken Fulfil(SnapshotInfo snapshot)
    {
        var taken = new Input.SnapshotTaken(snapshot) { DropsTail = _shortUntil is not null, DropsThrough = _dropsThrough };
        if (snapshot.Last.Index > _shortUntil)
        {
            _shortUntil = null;
        }

        return taken;
    }
}
