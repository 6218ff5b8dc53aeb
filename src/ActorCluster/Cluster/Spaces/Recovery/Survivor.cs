using System.Text.Json;
using ActorCluster.Core;
using ActorCluster.Core.Records;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces.Recovery;

/// <summary>What a node has of a space that has lost its majority.</summary>
/// <param name="SeedId">The seed that it has made of its replica; null if it has no usable data.</param>
/// <param name="Problems">Why it has none, or less than it once had.</param>
internal sealed record Remains(long? SeedId, IReadOnlyList<string> Problems)
{
    public long Term { get; init; }

    public long Index { get; init; }

    public long Revision { get; init; }

    public long LastWriteUnixMs { get; init; }
}

/// <summary>
/// One node's part in a rebuild. Its replica stays stopped for as long as the call is open, so the old group cannot acknowledge a write
/// with its help after its state was read.
/// </summary>
internal sealed class Survivor(Relay relay, NodeId node) : IDisposable
{
    private readonly RelayCall _call = relay.Open(node, 0, RelayProtocol.Salvage);

    public NodeId Node => node;

    public Remains Remains { get; private set; } = new(null, []);

    /// <summary>Whether the node may have dropped its seed and restarted its replica.</summary>
    public bool IsLost => _call.Aborted.IsCancellationRequested;

    /// <exception cref="ReadUnavailableException">The node cannot tell what it has. It may have the newest writes.</exception>
    public async Task SalvageAsync(Space space, CancellationToken cancellation)
    {
        try
        {
            var request = new RecordWriter();
            request.Number((long)space.Layout.Group);
            await _call.SendAsync(request.Written);
            Remains = JsonSerializer.Deserialize<Remains>((await _call.RequireAsync(cancellation)).Span)!;
        }
        catch (RelayException cause)
        {
            throw new ReadUnavailableException(
                $"space '{space.Name}' is unchanged, because {node} cannot read its replica: {cause.Message}. Try again, or stop {node}");
        }
    }

    /// <summary>Ends the call, and waits until the node has seen the plan and released its replica.</summary>
    public async Task ReleaseAsync()
    {
        _call.End();

        // A node that is lost meanwhile does the same when its end of the call is aborted.
        await ((Task)_call.ReceiveAsync().AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose() => _call.Dispose();
}
