using ActorCluster.Access;
using ActorCluster.ActorStores.Wire;
using ActorCluster.Core.Auth;
using ActorCluster.Grpc;
using ActorCluster.Routing;
using Grpc.Core;

namespace ActorCluster.ActorStores;

/// <summary>Serves the plugins for Akka.NET that run in other processes.</summary>
internal sealed class ActorsService(ActorCalls calls, ActorLeases leases) : Actors.ActorsBase
{
    public static void Declare(GrpcRoutes<ActorsService> actors)
    {
        actors.Method(nameof(Change), OfStore<Changes>(KeyAccess.Write, call => call.Store), Audited.No);
        actors.Method(nameof(Read), OfStore<PageRequest>(KeyAccess.Read, call => call.Store), Audited.No);
        actors.Method(nameof(ReadSnapshot), OfStore<SnapshotRequest>(KeyAccess.Read, call => call.Store), Audited.No);
        actors.Method(nameof(Lease), OfStore<LeaseRequest>(KeyAccess.Write, call => call.Store), Audited.No);
    }

    public override Task<Outcomes> Change(Changes request, ServerCallContext context) =>
        calls.ChangeAsync(request, context.CancellationToken);

    public override async Task<PageReply> Read(PageRequest request, ServerCallContext context)
    {
        PageReply? page = null;
        await (request.Waits ? LongCalls.RunAsync(context, ReadAsync) : ReadAsync(context.CancellationToken));
        return page!;

        async Task ReadAsync(CancellationToken cancellation) => page = await calls.ReadAsync(request, cancellation);
    }

    public override Task<SnapshotReply> ReadSnapshot(SnapshotRequest request, ServerCallContext context) =>
        calls.ReadSnapshotAsync(request, context.CancellationToken);

    public override Task<LeaseReply> Lease(LeaseRequest request, ServerCallContext context) =>
        leases.CallAsync(request, context.CancellationToken);

    /// <summary>One permission covers the events, snapshots and leases of a store.</summary>
    private static AccessRule OfStore<T>(KeyAccess access, Func<T, string> store) where T : Google.Protobuf.IMessage<T>, new() =>
        AccessRule.Call<T>((caller, call) => caller.Require(access, NamedPermissions.Named($"+actors/{store(call)}")));
}
