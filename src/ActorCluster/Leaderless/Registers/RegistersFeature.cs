using ActorCluster.Machine;
using Akka.Actor;

namespace ActorCluster.Registers;

/// <summary>
/// Single keys that Paxos replicates. They bypass the log, but take their members from the default space's configuration.
/// </summary>
internal sealed class RegistersFeature : Feature
{
    public override IEnumerable<IOperationSet> Operations => [];

    public override void Start(Replica replica)
    {
        if (!replica.IsDefault)
        {
            return;
        }

        var registers = replica.Node.Services.Add(new RegisterService(replica.Settings.Requests));
        registers.GrowthProblem = () => replica.Log.Admission.Capacity.GrowthProblem;
        var parts = new RegisterParts(
            replica.Settings,
            replica.View,
            replica.Fault,
            replica.Peers,
            replica.Setup.Peers.Resolve,
            () => replica.WhenServing.IsCompletedSuccessfully,
            registers.Take,
            replica.Setup.Random);
        var actor = replica.Scope.ActorOf(Props.Create(() => new RegistersActor(parts)), RegistersActor.Name);
        registers.Connect(actor);
        replica.View.ErasChanged = () => actor.Tell(RegisterNews.MembersChanged.Instance, ActorRefs.NoSender);
        replica.Scope.Events.Subscribe(actor, typeof(LeadershipChanged));
        replica.Scope.OnStop(registers.Close);
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}

internal static class RegisterServices
{
    extension(Replica replica)
    {
        public RegisterService RegisterService => replica.Node.Services.Get<RegisterService>();
    }
}
