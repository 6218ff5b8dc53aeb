using System.CommandLine;
using System.Net;
using ActorCluster.Server.Demo;
using ActorCluster.Server.Demo.Cap;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster demo orders</c> and <c>demo cap</c>.</summary>
internal static class DemoCommand
{
    public static Command Create()
    {
        var orders = new Option<int>("--orders") { Description = "How many orders are placed", DefaultValueFactory = _ => 100 }.Between(30, 10_000);
        var verbose = new Option<bool>("--verbose") { Description = "Print the nodes' log lines too" };
        var command = new Command("orders", "Runs 100 sagas while payments fail and the leader is killed, and then checks the books")
        {
            orders, verbose,
        };
        command.SetAction((parsed, _) =>
            Interruption.AllowCleanupAsync(stop => OrdersDemo.RunAsync(parsed.GetValue(orders), parsed.GetValue(verbose), stop)));
        var cap = new Command("cap", "Cuts off one node, kills another, and shows which kinds of writes work on each side") { verbose };
        cap.SetAction((parsed, _) => Interruption.AllowCleanupAsync(stop => CapDemo.RunAsync(parsed.GetValue(verbose), stop)));
        return new Command("demo", "Runs a demonstration, on free ports and in a temporary folder") { command, cap };
    }

    /// <summary><c>actorcluster demo-service</c>: runs one of the demo's three services.</summary>
    public static Command Service()
    {
        var name = new Argument<string>("name");
        name.AcceptOnlyFromAmong(DemoService.Stock, DemoService.Payment, DemoService.Shipping);
        var port = new Option<int>("--port") { Required = true }.Between(1, IPEndPoint.MaxPort);
        var file = new Option<string>("--file") { Required = true };
        var command = new Command("demo-service", "One of the services that 'demo orders' calls") { name, port, file };
        command.Hidden = true;
        return command.Running((parsed, _) => DemoService.RunAsync(parsed.GetValue(name)!, parsed.GetValue(port), parsed.GetValue(file)!));
    }
}
