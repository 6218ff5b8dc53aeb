using System.CommandLine;
using System.Text.Json;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Keys;

/// <summary><c>actorcluster kv txn</c>.</summary>
internal static class TxnCommand
{
    public static Command Create()
    {
        var conditions = new Option<string[]>("--if")
        {
            Description = "A condition, such as 'value(a) = 1' or 'version(b) = 0'; repeatable",
        };
        var success = new Option<string[]>("--then")
        {
            Description = "Done if all hold: 'put KEY VALUE', 'get KEY', 'del KEY'; repeatable",
        };
        var failure = new Option<string[]>("--else") { Description = "Done otherwise; repeatable" };
        var command = new Command("txn", "Compares and writes in one step; exit code 1 if a condition fails")
        {
            conditions, success, failure,
        };
        return command.Printing(async (client, parsed, cancellation) =>
        {
            var txn = new TxnRequest
            {
                Compare = { parsed.GetValue(conditions)!.Select(TxnText.Condition) },
                Success = { parsed.GetValue(success)!.Select(TxnText.Operation) },
                Failure = { parsed.GetValue(failure)!.Select(TxnText.Operation) },
            };
            if (txn.CalculateSize() == 0)
            {
                throw new FormatException("give at least one of --if, --then and --else");
            }

            var response = await client.CallAsync(
                "/etcdserverpb.KV/Txn", txn, TxnResponse.Parser, Repetition.OnlyIfNotDone, cancellation);
            var found = response.Responses.SelectMany(result => result.ResponseRange?.Kvs ?? []);
            var json = new { succeeded = response.Succeeded, revision = response.Header.Revision, kvs = found.Select(KvCommand.JsonOf) };
            return new Printout(JsonSerializer.SerializeToElement(json, KvCommand.WithoutNulls), Print)
            {
                ExitCode = response.Succeeded ? ExitCodes.Ok : ExitCodes.Failed,
            };

            void Print()
            {
                Stdio.Out.WriteLine(response.Succeeded ? "SUCCESS" : "FAILURE");
                KvCommand.Print(found, withKeys: true);
            }
        });
    }
}
