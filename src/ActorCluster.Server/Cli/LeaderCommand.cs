using System.CommandLine;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster leader move NODE</c>.</summary>
internal static class LeaderCommand
{
    public static Command Create() => new("leader", "Moves leadership") { Move() };

    private static Command Move()
    {
        var to = new Argument<string>("node") { Description = "The member that is to lead" };
        var command = new Command("move", "Hands leadership to another member; no request fails meanwhile") { to };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var name = parsed.GetValue(to)!;
            var members = (await client.ConfirmedMembersAsync(cancellation)).Members;
            var target = members.FirstOrDefault(member => member.Name == name)
                ?? throw new GrpcException(GrpcStatusCode.NotFound, $"no member is called {name}; there are {string.Join(", ", members.Select(member => member.Name))}");
            if (target.IsLearner)
            {
                throw new GrpcException(GrpcStatusCode.FailedPrecondition, $"a learner cannot lead: first 'member promote {name}'");
            }

            var status = await client.StatusAsync(cancellation);
            var leader = members.FirstOrDefault(member => member.ID == status.Leader)
                ?? throw new GrpcException(GrpcStatusCode.Unavailable, "no leader is known; try again once a majority of the members runs");
            var address = leader.ClientURLs.FirstOrDefault()
                ?? throw new GrpcException(GrpcStatusCode.Unavailable, $"the client address of {leader.Name}, which leads, is not known yet; try again");
            using var channel = client.ChannelTo(address);
            var moved = await channel.CallAsync(
                "/etcdserverpb.Maintenance/MoveLeader", new MoveLeaderRequest { TargetID = target.ID }, MoveLeaderResponse.Parser, cancellation);
            return new Printout(new { leader = name, term = moved.Header.RaftTerm }, $"{name} leads term {moved.Header.RaftTerm}");
        });
    }
}
