using ActorCluster.Core.Raft;
using ActorCluster.Http.Routing;
using ActorCluster.Machine;
using ActorCluster.Rejoin;
using ActorCluster.Settings;

namespace ActorCluster;

/// <summary>Adds, removes and replaces members.</summary>
internal sealed class MembersFeature : ServedFeature
{
    public override void Start(Replica replica)
    {
        RemoteTransfer.Answer(replica);
        if (replica.IsDefault)
        {
            RejoinAdmission.Answer(replica);
        }

        new FormatSurvey(replica.Formats, replica.View, replica.Fault, replica.Scope.Log).Start(replica.Background);
    }

    public override void Declare(RouteTable routes) => Grpc.ClusterService.Declare(routes);

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];
}

internal static class MemberChanges
{
    /// <summary>Changes the members of a replica's log. A removal first copies what the member holds outside the log.</summary>
    /// <exception cref="ArgumentException">An address is not "host:port", or a name is invalid.</exception>
    public static Task<MembershipAnswer> ChangeMembersAsync(
        this Replica replica, ConfigurationChange change, CancellationToken cancellation)
    {
        MemberAddress.Check(change);
        if (MemberAddress.TakenAlias(change, replica.Members) is { } objection)
        {
            return Task.FromResult(new MembershipAnswer(ChangeOutcome.Refused, ChangeRefusal.InUse, objection, replica.Members));
        }

        return change is ConfigurationChange.Remove removal
            ? new MemberRemoval(replica).RemoveAsync(removal, cancellation)
            : replica.Control.ChangeAsync(change, cancellation);
    }
}
