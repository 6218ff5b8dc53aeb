using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces;

/// <summary>Archives a space's latest writes before it is deleted or replaced, because no replica can do that afterwards.</summary>
internal sealed class LastUpload(SpaceAccess access)
{
    /// <summary>Answers <see cref="RelayProtocol.LastUpload"/>.</summary>
    public static async Task ServeAsync(IReplica log, IArchiveBacklog? backlog, RelayCall call)
    {
        var read = await log.CatchUpAsync(call.Aborted);
        var isArchived = backlog is not null && await backlog.FlushAsync(read.Applied);
        await call.SendAsync(new[] { isArchived ? (byte)1 : (byte)0 });
    }

    /// <returns>A warning if that has failed. A lost space can still be deleted.</returns>
    public async Task<string?> RunAsync(Space space, CancellationToken cancellation)
    {
        var warning = $"the archive may lack the last writes of space '{space.Name}'";
        try
        {
            using var call = access.Open(space, RelayProtocol.LastUpload);
            return (await call.RequireAsync(cancellation)).Span is [1] ? null : warning;
        }
        catch (Exception cause) when (cause is RelayException or ReadUnavailableException)
        {
            return $"{warning} ({cause.Message})";
        }
    }
}
