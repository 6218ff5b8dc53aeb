extern alias InProcess;

using System.CommandLine;
using ActorCluster.Benchmarks.Events;
using ActorCluster.Benchmarks.Orders;
using PostgresServer = InProcess::ActorCluster.Tests.Harness.PostgresServer;

namespace ActorCluster.Benchmarks.Tables;

/// <summary><c>tables</c>: the check and the rebuild of a large table.</summary>
internal static class TablesCommand
{
    public static Command Create()
    {
        var rows = new Option<int>("--rows") { Description = "The size of the table", DefaultValueFactory = _ => 1_000_000 };
        var server = new Option<bool>("--server") { Description = "A node process and PostgreSQL, instead of an embedded node and SQLite" };
        var noCheck = new Option<bool>("--no-check") { Description = "Only rebuilds" };
        var noRebuild = new Option<bool>("--no-rebuild") { Description = "Only checks" };
        var command = new Command("tables", "Measures the check and the rebuild of an aggregate's table")
        {
            rows, server, noCheck, noRebuild,
        };
        command.SetAction(async (parsed, _) =>
        {
            using var postgres = parsed.GetValue(server) ? new PostgresServer() : null;
            await using var node = postgres is null ? null : new OwnBroker(version: null, nodes: 1);
            await (node?.StartAsync() ?? Task.CompletedTask);
            await using var table = await OwnTable.StartAsync(node?.Endpoints, postgres is null ? null : Pool.For(postgres.NewDatabase()));
            await new LargeTable(node is null ? "embedded" : "server", table, parsed.GetValue(rows))
                .RunAsync(checks: !parsed.GetValue(noCheck), rebuilds: !parsed.GetValue(noRebuild));
        });
        return command;
    }
}
