using ActorCluster.Hosting;
using Microsoft.Extensions.Logging;

namespace ActorCluster.TemplateShop;

/// <summary>The host of a measured application, with default settings.</summary>
internal static class ApplicationHost
{
    /// <param name="endpoints">Null embeds a node.</param>
    /// <param name="folder">Gets that node's data.</param>
    public static HostApplicationBuilder CreateBuilder(string? endpoints, DirectoryInfo folder)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.Extensions.Diagnostics", LogLevel.Error);
        if (endpoints is not null)
        {
            builder.Services.AddActorClusterClient(endpoints);
            return builder;
        }

        builder.Configuration["ActorCluster:DataDirectory"] = folder.CreateSubdirectory("data").FullName;
        foreach (var address in new[] { "Client", "Http", "Remoting" })
        {
            builder.Configuration[$"ActorCluster:Members:n1:{address}"] = "127.0.0.1:0";
        }

        builder.Services.AddActorCluster();
        return builder;
    }
}
