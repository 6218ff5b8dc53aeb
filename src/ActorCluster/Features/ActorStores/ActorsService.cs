using ActorCluster.ActorStores;
using ActorCluster.ActorStores.Wire;
using Grpc.Core;

namespace ActorCluster.Grpc;

/// <summary>Serves the plugins for Akka.NET that run in other processes.</summary>
internal sealed class ActorsService(Replica replica, LongCalls longCalls) : Actors.ActorsBase
{
    private readonly ActorCalls _calls = new(replica);

    public override Task<Outcomes> Change(Changes request, ServerCallContext context) =>
        _calls.ChangeAsync(request, context.CancellationToken);

    public override async Task<PageReply> Read(PageRequest request, ServerCallContext context)
    {
        PageReply? page = null;
        await (request.Waits ? longCalls.RunAsync(context, ReadAsync) : ReadAsync(context.CancellationToken));
        return page!;

        async Task ReadAsync(CancellationToken cancellation) => page = await _calls.ReadAsync(request, cancellation);
    }

    public override Task<SnapshotReply> ReadSnapshot(SnapshotRequest request, ServerCallContext context) =>
        _calls.ReadSnapshotAsync(request, context.CancellationToken);

    public override Task<LeaseReply> Lease(LeaseRequest request, ServerCallContext context) =>
        _calls.Leases.CallAsync(request, context.CancellationToken);
}
