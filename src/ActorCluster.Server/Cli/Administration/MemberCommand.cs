using System.CommandLine;
using ActorCluster.Client.Administration;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster member list|add|promote|drain|remove|update|repair</c>.</summary>
internal static class MemberCommand
{
    public static Command Create() => new("member", "Shows and changes the members of the cluster")
    {
        List(), Add(), Promote(), DrainCommand.Create(), Remove(), Update(), RepairCommand.Create(),
    };

    private static Command List() => new Command("list", "Shows the members, as a majority knows them")
        .Printing(async (client, _, cancellation) => PrintoutOf(await new MembersClient(client).ListAsync(cancellation)));

    private static Command Add()
    {
        var name = NameArgument("The new member");
        var remoting = new Option<string>("--remoting") { Description = "Where the other members reach it, host:port", Required = true };
        var client = new Option<string?>("--client") { Description = "Its client address, host:port" };
        var http = new Option<string?>("--http") { Description = "Its HTTP address, host:port" };
        var learner = new Option<bool>("--learner") { Description = "It only learns until it is promoted; otherwise it votes as soon as it has caught up" };
        var command = new Command("add", "Adds a member, before its node is started with --join") { name, remoting, client, http, learner };
        return command.Printing(async (cluster, parsed, cancellation) =>
        {
            var addresses = new MemberEndpoints(parsed.GetValue(remoting), parsed.GetValue(client), parsed.GetValue(http));
            var (added, staysLearner) = (parsed.GetValue(name)!, parsed.GetValue(learner));
            var members = await new MembersClient(cluster).AddAsync(added, addresses, staysLearner, cancellation);
            var join = members.Where(member => member.Name != added).Select(member => member.Client).Where(host => host.Length > 0);
            return PrintoutOf(
                members,
                $"{added} is a learner{(staysLearner ? "" : ", and votes as soon as it has caught up")}. "
                    + "Start its node, whose file names it, with an empty folder:",
                $"  actorcluster node --config FILE --name {added} --join {string.Join(',', join)}");
        });
    }

    private static Command Promote()
    {
        var name = NameArgument("A learner that has caught up");
        var command = new Command("promote", "Gives a learner a vote") { name };
        return command.Printing(async (client, parsed, cancellation) =>
            PrintoutOf(await new MembersClient(client).PromoteAsync(parsed.GetValue(name)!, cancellation)));
    }

    private static Command Remove()
    {
        var name = NameArgument("The member that goes, whether it runs or not");
        var command = new Command("remove", "Removes a member; its node stops for good") { name };
        return command.Printing(async (client, parsed, cancellation) =>
            PrintoutOf(await new MembersClient(client).RemoveAsync(parsed.GetValue(name)!, cancellation)));
    }

    private static Command Update()
    {
        var name = NameArgument("The member whose addresses change");
        var remoting = new Option<string?>("--remoting") { Description = "Where the other members reach it, host:port" };
        var address = new Option<string?>("--client") { Description = "Its client address, host:port" };
        var http = new Option<string?>("--http") { Description = "Its HTTP address, host:port" };
        var command = new Command("update", "Changes a member's addresses in the log; a node that starts at others does it by itself") { name, remoting, address, http };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            if ((parsed.GetValue(remoting) ?? parsed.GetValue(address) ?? parsed.GetValue(http)) is null)
            {
                throw new FormatException("give at least one of --remoting, --client and --http");
            }

            var addresses = new MemberEndpoints(parsed.GetValue(remoting), parsed.GetValue(address), parsed.GetValue(http));
            return PrintoutOf(await new MembersClient(client).UpdateAsync(parsed.GetValue(name)!, addresses, cancellation));
        });
    }

    private static Argument<string> NameArgument(string description) => new("name") { Description = description };

    private static Printout PrintoutOf(IEnumerable<ClusterMember> all, params string[] advice)
    {
        var members = all.Select(member => new
        {
            id = member.Id.ToString("x"),
            name = member.Name,
            role = RoleOf(member),
            remoting = member.Remoting,
            client = member.Client,
        }).ToList();
        return new Printout(new { members }, () =>
        {
            Tables.Print(["id", "name", "role", "remoting", "client"], members, member =>
                [member.id, member.name, member.role, member.remoting, member.client]);
            Array.ForEach(advice, Stdio.Out.WriteLine);
        });
    }

    private static string RoleOf(ClusterMember member) => !member.IsLearner ? "voter" : member.IsToVote ? "learner, to vote" : "learner";
}
