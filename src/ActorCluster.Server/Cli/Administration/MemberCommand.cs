using System.CommandLine;
using ActorCluster.Client.Administration;
using ActorCluster.Server.Cli.Administration;
using ActorCluster.Server.Cli.Events;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster member list|add|promote|drain|remove|update|repair</c>.</summary>
internal static class MemberCommand
{
    private static readonly Option<string?> Client = EventOptions.Text("--client", "Its client address, host:port");
    private static readonly Option<string?> Http = EventOptions.Text("--http", "Its HTTP address, host:port");

    private delegate Task<IReadOnlyList<ClusterMember>> Change(MembersClient members, string name, CancellationToken cancellation);

    public static Command Create() => new("member", "Shows and changes the members of the cluster")
    {
        List(),
        Add(),
        Changing(new("promote", "Gives a learner a vote"), "A learner that has caught up",
            (members, name, stop) => members.PromoteAsync(name, stop)),
        DrainCommand.Create(),
        Changing(new("remove", "Removes a member; its node stops for good"), "The member to remove, whether it runs or not",
            (members, name, stop) => members.RemoveAsync(name, stop)),
        Update(),
        RepairCommand.Create(),
    };

    private static Command List() => new Command("list", "Shows the members, as a majority knows them")
        .Printing(async (client, _, cancellation) => PrintoutOf(await new MembersClient(client).ListAsync(cancellation)));

    private static Command Add()
    {
        var name = NameArgument("The new member");
        var remoting = new Option<string>("--remoting") { Description = "Where the other members reach it, host:port", Required = true };
        var learner = new Option<bool>("--learner") { Description = "It votes only after 'promote'. Default: once it has caught up" };
        var command = new Command("add", "Adds a member, before its node is started with --join") { name, remoting, Client, Http, learner };
        return command.Printing(async (cluster, parsed, cancellation) =>
        {
            var addresses = new MemberEndpoints(parsed.GetValue(remoting), parsed.GetValue(Client), parsed.GetValue(Http));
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

    private static Command Changing(Command command, string nameDescription, Change change)
    {
        var name = NameArgument(nameDescription);
        command.Add(name);
        return command.Printing(async (client, parsed, cancellation) =>
            PrintoutOf(await change(new MembersClient(client), parsed.GetValue(name)!, cancellation)));
    }

    private static Command Update()
    {
        var name = NameArgument("The member whose addresses change");
        var remoting = new Option<string?>("--remoting") { Description = "Where the other members reach it, host:port" };
        var command = new Command("update", "Changes a member's addresses in the log; a moved node does that itself") { name, remoting, Client, Http };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            if ((parsed.GetValue(remoting) ?? parsed.GetValue(Client) ?? parsed.GetValue(Http)) is null)
            {
                throw new FormatException("give at least one of --remoting, --client and --http");
            }

            var addresses = new MemberEndpoints(parsed.GetValue(remoting), parsed.GetValue(Client), parsed.GetValue(Http));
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
