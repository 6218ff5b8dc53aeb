using System.CommandLine;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster member list|add|promote|remove|update|repair</c>.</summary>
internal static class MemberCommand
{
    public static Command Create() => new("member", "Shows and changes the members of the cluster") { List(), Add(), Promote(), Remove(), Update(), RepairCommand.Create() };

    private static Command List() => new Command("list", "Shows the members, as a majority knows them")
        .Printing(async (client, _, cancellation) => PrintoutOf((await client.ConfirmedMembersAsync(cancellation)).Members));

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
            var added = await cluster.AddMemberAsync(
                new MemberAddRequest
                {
                    Name = parsed.GetValue(name)!,
                    PeerURLs = { parsed.GetValue(remoting)! },
                    Client = parsed.GetValue(client) ?? "",
                    Http = parsed.GetValue(http) ?? "",
                    IsLearner = parsed.GetValue(learner),
                },
                cancellation);
            var join = added.Members.Where(member => member.ID != added.Member.ID).Select(member => HostOf(member.ClientURLs)).Where(host => host.Length > 0);
            return PrintoutOf(
                added.Members,
                $"{added.Member.Name} is a learner{(added.Member.IsToVote ? ", and votes as soon as it has caught up" : "")}. "
                    + "Start its node, whose file names it, with an empty folder:",
                $"  actorcluster node --config FILE --name {added.Member.Name} --join {string.Join(',', join)}");
        });
    }

    private static Command Promote()
    {
        var name = NameArgument("A learner that has caught up");
        var command = new Command("promote", "Gives a learner a vote") { name };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var id = await IdOfAsync(client, parsed.GetValue(name)!, cancellation);
            return PrintoutOf((await client.PromoteMemberAsync(id, cancellation)).Members);
        });
    }

    private static Command Remove()
    {
        var name = NameArgument("The member that goes, whether it runs or not");
        var command = new Command("remove", "Removes a member; its node stops for good") { name };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var id = await IdOfAsync(client, parsed.GetValue(name)!, cancellation);
            return PrintoutOf((await client.RemoveMemberAsync(id, cancellation)).Members);
        });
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

            var request = new MemberUpdateRequest
            {
                ID = await IdOfAsync(client, parsed.GetValue(name)!, cancellation),
                Client = parsed.GetValue(address) ?? "",
                Http = parsed.GetValue(http) ?? "",
            };
            if (parsed.GetValue(remoting) is { } peers) request.PeerURLs.Add(peers);
            return PrintoutOf((await client.UpdateMemberAsync(request, cancellation)).Members);
        });
    }

    private static Argument<string> NameArgument(string description) => new("name") { Description = description };

    /// <summary>The id of the member with a name, or, for one that has not said its own yet, with that id.</summary>
    private static async Task<ulong> IdOfAsync(ClusterClient client, string name, CancellationToken cancellation)
    {
        var members = (await client.ConfirmedMembersAsync(cancellation)).Members;
        return (members.FirstOrDefault(member => member.Name == name) ?? members.FirstOrDefault(member => member.ID.ToString("x") == name))?.ID
            ?? throw new GrpcException(GrpcStatusCode.NotFound, $"no member is called {name}; there are {string.Join(", ", members.Select(member => member.Name))}");
    }

    private static Printout PrintoutOf(IEnumerable<Member> all, params string[] advice)
    {
        var members = all.Select(member => new
        {
            id = member.ID.ToString("x"),
            name = member.Name,
            role = RoleOf(member),
            remoting = HostOf(member.PeerURLs),
            client = HostOf(member.ClientURLs),
        }).ToList();
        return new Printout(new { members }, () =>
        {
            var table = Tables.Of("id", "name", "role", "remoting", "client");
            members.ForEach(member => table.AddTexts(member.id, member.name, member.role, member.remoting, member.client));
            Tables.Print(table);
            Array.ForEach(advice, Stdio.Out.WriteLine);
        });
    }

    private static string RoleOf(Member member) => !member.IsLearner ? "voter" : member.IsToVote ? "learner, to vote" : "learner";

    private static string HostOf(IReadOnlyList<string> urls) => urls.Count == 0 ? "" : Endpoints.HostAndPort(urls[0]);
}
