using ActorCluster.Client.Hosting.Checks;
using ActorCluster.Client.Hosting.Services;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting.Permissions;

/// <summary>Prints the <see cref="NeededPermissions"/> of a host that has not started.</summary>
internal static class PermissionsCommand
{
    private const string ReadOnly = "--read-only";

    /// <summary>Registrations resolve the host's client, which must be no embedded node. This one is never called.</summary>
    private const string NoEndpoint = "localhost:1";

    /// <returns>The exit code.</returns>
    public static int Run(IServiceProvider services, string[] args, TextWriter output, TextWriter error)
    {
        if (args.FirstOrDefault(argument => argument != ReadOnly && !argument.Contains('=')) is { } unknown)
        {
            error.WriteLine($"'{unknown}' is unknown: permissions takes {ReadOnly}, and settings such as --ConnectionStrings:Postgres=...");
            return 2;
        }

        var json = services.GetService<EmbeddedCluster>()?.Json ?? services.GetService<ClientJson>()?.Options;
        var space = services.GetService<ClientSpace>()?.Name;
        using var client = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = NoEndpoint, Json = json });
        services.GetRequiredService<CheckedCluster>().Client = client;
        var lines = NeededPermissions.Of(services).Lines(services.GetService<ServiceIdentity>()?.Name, space, args.Contains(ReadOnly));
        output.WriteLine("# For 'actorcluster role grant ROLE FILE'. Keys, locks and topics that no registration names are not listed.");
        foreach (var line in lines)
        {
            output.WriteLine(line);
        }

        return 0;
    }
}
