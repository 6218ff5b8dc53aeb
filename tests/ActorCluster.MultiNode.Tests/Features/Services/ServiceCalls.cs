using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using Xunit.Sdk;

namespace ActorCluster.MultiNode.Tests.Services;

/// <summary>An operator's calls for named services.</summary>
internal static class ServiceCalls
{
    public static async Task<IReadOnlyList<ServiceReply>> ListServicesAsync(this ActorClusterClient cluster) =>
        (await cluster.Calls.GetAsync(ServiceList.Path, CancellationToken.None)).Read<ServiceList>().Services;

    /// <summary>The lines of the dashboard's overview.</summary>
    public static async Task<List<string>> ReadOverviewAsync(this ActorClusterClient cluster) =>
    [
        .. (await cluster.Calls.GetAsync("/ui/api/overview", default)).GetProperty("concerns").EnumerateArray()
            .Select(each => $"{each.GetProperty("text")}"),
    ];

    /// <summary>Fails after a minute, with the service as it was last seen.</summary>
    public static async Task<ServiceReply> WaitForServiceAsync(
        this ActorClusterClient cluster, string name, string what, Func<ServiceReply, bool> holds)
    {
        ServiceReply? last = null;
        try
        {
            return await Eventually.GetAsync(what, PollAsync, everyMs: 200);
        }
        catch (XunitException late)
        {
            throw new XunitException($"{late.Message}: {JsonSerializer.Serialize(last)}");
        }

        async Task<ServiceReply?> PollAsync()
        {
            last = (await cluster.ListServicesAsync()).SingleOrDefault(service => service.Name == name);
            return last is not null && holds(last) ? last : null;
        }
    }

    /// <summary>Adds a user with a role of the same name, which may read and write under the prefixes.</summary>
    public static async Task AddServiceUserAsync(this ActorClusterClient cluster, string name, string password, string[] prefixes)
    {
        await cluster.Auth.AddUserAsync(name, password);
        await cluster.Auth.AddRoleAsync(name);
        await cluster.Auth.GrantRoleAsync(name, name);
        foreach (var prefix in prefixes)
        {
            await cluster.Auth.GrantPermissionAsync(name, RolePermission.ForPrefix(PermittedAccess.ReadWrite, prefix));
        }
    }
}
