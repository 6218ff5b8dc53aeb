using ActorCluster.Machine;
using ActorCluster.Spaces;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Tests.Events;
using ActorCluster.Upkeep;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Spaces;

/// <summary>A replica decides to sleep, waits for a flush, and then stops. These things happen during that flush.</summary>
public sealed class FallingAsleepTests : IAsyncLifetime
{
    private EventNode _node = null!;

    private LocalNode Local => _node.Node.Replica.Node;

    private HostedSpace Space => Local.HostedSpaces.All.Single();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_request_that_has_ended_keeps_the_replica_awake()
    {
        await StartAsync("");
        await _node.Client.InSpace("a").Keys.GetAsync("key");
        var replica = Space.Replica!;

        await Space.FallAsleepAsync(lookedAt: replica.Applied);

        Assert.Same(replica, Space.Replica);
    }

    /// <summary>The node's own care may also stop the replica, but only after it has looked again.</summary>
    [Fact]
    public async Task An_entry_that_the_look_has_not_seen_keeps_the_replica_awake()
    {
        await StartAsync("spaces.sleep-after = 1s");
        using var flush = new ManualResetEventSlim();
        long lookedAt;
        Task flushing;
        using (var use = await Local.SpaceAccess.UseAsync(Space))
        {
            await use.Replica.Log.WhenServing;
            lookedAt = Space.Applied;
            var put = new Machine.Wire.Operation { Put = new() { Key = ByteString.CopyFromUtf8("key") } };
            (await use.Replica.ExecuteAsync(CommandBytes.Of(put), default)).EnsureSuccess();
            await Eventually.HoldsAsync("the entry is shown", () => Space.Applied > lookedAt);
            await Eventually.HoldsAsync("the care has seen no work", () => !Space.Sleep.IsNeeded(work: null));

            // This blocks the state machine, and so each later look.
            flushing = use.Replica.Log.InspectAsync(_ => flush.Wait(LocalCluster.Patience));
        }

        var replica = Space.Replica;
        await Eventually.HoldsAsync("the use has expired", () => !Space.IsWanted);

        var stopping = Space.FallAsleepAsync(lookedAt);

        Assert.Same(replica, Space.Replica);
        flush.Set();
        await Task.WhenAll(stopping, flushing);
    }

    private async Task StartAsync(string settings)
    {
        _node = new() { MoreSettings = settings };
        await _node.InitializeAsync();
        await _node.Client.Spaces.CreateAsync("a");
    }
}
