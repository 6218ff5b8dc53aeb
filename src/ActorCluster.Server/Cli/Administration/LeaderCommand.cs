using System.CommandLine;
using ActorCluster.Client.Administration;

namespace ActorCluster.Server.Cli.Administration;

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
            var term = await new MembersClient(client).MoveLeaderAsync(name, cancellation);
            return new Printout(new { leader = name, term }, $"{name} leads term {term}");
        });
    }
}
