using System.CommandLine;
using System.Net;
using ActorCluster.Server.Demo;

namespace ActorCluster.Server.Cli;

/// <summary><c>actorcluster demo-service</c>: runs one of the demo's three services.</summary>
internal static class DemoServiceCommand
{
    public static Command Create()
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
