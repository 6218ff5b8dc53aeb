using System.CommandLine;
using ActorCluster.Grpc.Wire;
using ActorCluster.Server.Client;
using Google.Protobuf;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster elect</c>.</summary>
internal static class ElectCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "The election" };
        var value = new Argument<string?>("value")
        {
            Description = "What others see of this candidate. Without it the current leader's value is printed",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var ttl = LockCommand.TtlOption();
        var command = new Command("elect", "Waits to be elected among your own processes, and leads until Ctrl-C") { name, value, ttl };
        return command.OnCluster(async (client, parsed, cancellation) =>
        {
            if (parsed.GetValue(value) is { } candidate)
            {
                return await LockCommand.HoldAsync(client, parsed.GetValue(name)!, candidate, parsed.GetValue(ttl), program: []);
            }

            var request = new LeaderRequest { Name = ByteString.CopyFromUtf8(parsed.GetValue(name)) };
            var leader = await client.ReadAsync("/v3electionpb.Election/Leader", request, LeaderResponse.Parser, cancellation);
            KvCommand.Print([leader.Kv], withKeys: false);
            return ExitCodes.Ok;
        });
    }
}
