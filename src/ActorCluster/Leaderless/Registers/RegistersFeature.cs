using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Storage;
using ActorCluster.Http;
using ActorCluster.Machine;
using ActorCluster.Routing;
using Akka.Actor;

namespace ActorCluster.Registers;

/// <summary>
/// Single keys that Paxos replicates. They bypass the log, but take their members from the default space's configuration.
/// </summary>
internal sealed class RegistersFeature : ServedFeature, IDataBesideLog
{
    public override void Start(Replica replica)
    {
        if (!replica.IsDefault)
        {
            return;
        }

        var registers = replica.Node.Services.Add(
            new RegisterService(replica.Settings.Requests, () => replica.Capacity.GrowthProblemOf(HeapKind.Registers))
            {
                Fence = replica.Node.Fence,
            });
        var acceptor = ActorProps.Of(() => new AcceptorActor(replica.Settings, replica.Fault, replica.View.Heap));
        var proposer = ActorProps.Of(() => new RegistersActor(
            registers, replica.View, replica.WhenServing, replica.Peers, replica.Fault, acceptor, replica.Platform.Random));
        var actor = replica.Scope.ActorOf(proposer, RegistersActor.Name);
        registers.Connect(actor);
        replica.View.ErasChanged += () => actor.Tell(new RegisterNews.MembersChanged(), ActorRefs.NoSender);
        replica.Scope.Events.Subscribe(actor, typeof(LeadershipChanged));
        replica.Scope.OnStop(registers.Close);
    }

    public override void Declare(RouteTable routes) =>
        RegistersApi.Declare(routes.Http(RouteScope.BesideSpaces, replica => new RegistersApi(replica.RegisterService)));

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public async Task<RemovalObstacle?> PrepareRemovalAsync(Replica replica, NodeId leaving)
    {
        const string Text = "no majority of the members has said that it has all registers; "
            + "repeat it once a majority runs with this version and has had time to copy them";
        return replica.IsDefault && !await replica.RegisterService.MoveAsync() ? new(Text, ChangeRefusal.QuorumAtRisk) : null;
    }

    public bool MayAddVoter(Replica replica, Configuration members) => !replica.IsDefault || replica.RegisterService.MayAddVoter(members);

    public async Task<BackupPart> BackUpAsync(Replica replica, bool allowsStale, CancellationToken token)
    {
        if (!replica.IsDefault)
        {
            return new([]);
        }

        var export = new RegisterExport(replica.RegisterService, replica.View, replica.Settings.Requests.Timeout);
        if (replica.View.Member.Leader is not null && await export.ReadAsync(token) is { } all)
        {
            return new(all);
        }

        return await export.ReadLocalAsync(token) is { } local
            ? new(local, "any writes of registers that did not reach this node")
            : new([], "any registers (they cannot be read)");
    }

    public void Restore(Replica replica, IEnumerable<SideRecord> records, Configuration founders) =>
        new RestoredRegisters(replica.Settings.DataDirectory).Write(records, founders);
}

internal static class RegisterServices
{
    extension(Replica replica)
    {
        public RegisterService RegisterService => replica.Node.Services.Get<RegisterService>();
    }
}
