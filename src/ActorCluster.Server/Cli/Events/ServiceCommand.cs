using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Health;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Events;

/// <summary><c>actorcluster service</c>: the applications that have declared a name.</summary>
internal static class ServiceCommand
{
    private static readonly Argument<string> Name = new("name") { Description = "The service" };

    public static Command Create() => new Command("service", "Shows and retires the named services of applications")
    {
        new Command("list", "Shows each service's instances and problems").Printing(async (client, _, stop) =>
        {
            var list = await ListAsync(client, stop);
            return new(list, () => Print(list, shown: []));
        }),
        new Command("show", "Shows one service's names, and its instances' parts") { Name }.Printing(async (client, parsed, stop) =>
        {
            var service = await FindAsync(client, parsed.GetValue(Name)!, stop);
            return new(service, () => PrintWhole(service));
        }),
        new Command("retire", "Stops expecting a service to run, and frees its names") { Name }.Printing(async (client, parsed, stop) =>
        {
            var name = parsed.GetValue(Name)!;
            var call = new ApiRequest(HttpMethod.Delete, $"{ServiceList.Path}/{ApiRequest.Escape("service", name)}");
            return new(await client.WithRetries().SendAsync(call, Repetition.OnlyIfNotDone, stop), $"{name} is retired");
        }),
    }.WithReasons("retire");

    /// <param name="list">The services.</param>
    /// <param name="shown">The warnings that are printed already.</param>
    public static void Print(ServiceList list, IEnumerable<string> shown)
    {
        var rows = list.Services.SelectMany(service => service.Instances.DefaultIfEmpty(), (service, instance) => (service, instance));
        Tables.Print(["service", "space", "state", "instance", "its state", "build", "reported"], rows.ToList(), row =>
        [
            row.service.Name, row.service.Space, row.service.State, row.instance?.Id ?? "none", row.instance?.State ?? "",
            PlainText.OneLine(row.instance?.Build ?? ""), row.instance is null ? "" : $"{row.instance.ReportAgeMs / 1000} s ago",
        ]);
        var warnings = list.Services.SelectMany(service => service.Warnings);
        PrintLines(warnings.ExceptBy(shown.Select(LastingWarnings.KeyOf), LastingWarnings.KeyOf));
    }

    private static async Task<ServiceList> ListAsync(ClusterCalls client, CancellationToken stop) =>
        (await client.GetAsync(ServiceList.Path, stop)).Read<ServiceList>();

    /// <summary>Root's list has the services of all spaces, and those of the default space count first.</summary>
    private static async Task<ServiceReply> FindAsync(ClusterCalls client, string name, CancellationToken stop)
    {
        var found = (await ListAsync(client, stop)).Services.Where(service => service.Name == name).ToList();
        return found.Find(service => service.Space == SpaceScope.Default) ?? found switch
        {
            [var only] => only,
            [] => throw new ActorClusterException(ErrorCodes.NotFound, $"no service is named '{name}': see 'service list'"),
            _ => throw new FormatException($"several spaces have a service '{name}': choose one with --space"),
        };
    }

    private static void PrintWhole(ServiceReply service)
    {
        PrintLines([$"service {service.Name} of space {service.Space}: {service.State}", .. service.Names.Select(name => $"owns {name}")]);
        PrintLines((service.Topics ?? []).Select(link =>
            $"{SideOf(link.Publishers)} -> topic {link.Topic} ({string.Join(", ", link.Events)}) -> {SideOf(link.Readers)}"));
        foreach (var instance in service.Instances)
        {
            var versions = $"build {instance.Build}, packages {instance.Release}";
            PrintLines([$"instance {instance.Id}: {instance.State}, {versions}, reported {instance.ReportAgeMs / 1000} s ago"]);
            Tables.Print(
                ["part", "name", "cause", "problem"], instance.Parts,
                part => [part.Kind, PlainText.OneLine(part.Name), part.Cause ?? "", PlainText.OneLine(part.Problem ?? "")],
                wrapsLast: true);
        }

        PrintLines(service.Warnings);
    }

    private static string SideOf(string[] services) => services.Length == 0 ? "no service" : string.Join(", ", services);

    private static void PrintLines(IEnumerable<string> lines) => lines.Select(PlainText.OneLine).ToList().ForEach(Stdio.Out.WriteLine);
}
