using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.MultiNode.Tests.Services;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>Faults of one instance that last until the cluster shows them. Afterwards, both instances must work again.</summary>
internal sealed class ServiceFaults(FaultCluster cluster, AccountDeployment deployment, NamespaceNetwork? network) : IDisposable
{
    private static readonly RolePermission Workflows = RolePermission.ForPrefix(PermittedAccess.ReadWrite, "+workflows/");

    private readonly ActorClusterClient _root = new(cluster.Calls(login: new(tls: null, "root", AccountDeployment.Password)));
    private Task? _addingUsers;

    public IEnumerable<Fault> All
    {
        get
        {
            yield return new("an instance is frozen until it is gone", target => FreezeAsync(target.Random));
            yield return new("an instance is dead until it is gone", target => KillAsync(target.Random));
            yield return new("an instance is without its database", target => UnlinkDatabaseAsync(target.Random));
            yield return new("an instance lacks a permission", target => target.SomeOperationsAsync())
            {
                StrikeWithLoginsAsync = RevokeAsync,
            };
            if (network is not null)
            {
                yield return new("an instance is cut off until it is gone", target => CutOffAsync(network, target.Random));
            }
        }
    }

    public void Dispose() => _root.Dispose();

    private static int AnyInstance(Random random) => random.Next(AccountDeployment.Names.Count);

    /// <summary>Instances that were killed earlier are still listed.</summary>
    private static List<InstanceReply> Present(ServiceReply service) => [.. service.Instances.Where(each => each.State != "gone")];

    private static bool HasOneGone(ServiceReply service) => Present(service).Count == 1;

    private static Func<ServiceReply, bool> FailsWith(string cause) => service =>
        service.Instances.Any(each => each.State == "failing" && each.Parts.Any(part => part.Cause == cause));

    private async Task FreezeAsync(Random random)
    {
        var instance = deployment.Instances[AnyInstance(random)];
        await WhenBothWorkAsync();
        instance.Freeze();
        await LastUntilAsync("the frozen instance is gone", HasOneGone, random);
        instance.Thaw();
        await WhenBothWorkAsync();
    }

    private async Task KillAsync(Random random)
    {
        var instance = deployment.Instances[AnyInstance(random)];
        await WhenBothWorkAsync();
        await instance.KillAsync();
        await LastUntilAsync("the dead instance is gone", HasOneGone, random);
        instance.Start();
        await WhenBothWorkAsync();
    }

    private async Task CutOffAsync(NamespaceNetwork links, Random random)
    {
        await WhenBothWorkAsync();
        links.Isolate(links.PlaceOfApplication(AnyInstance(random)));
        await LastUntilAsync("the cut-off instance is gone", HasOneGone, random);
        links.HealAll();
        await WhenBothWorkAsync();
    }

    private async Task UnlinkDatabaseAsync(Random random)
    {
        var name = AccountDeployment.Names[AnyInstance(random)];
        await WhenBothWorkAsync();
        deployment.UnlinkDatabase(name);
        await LastUntilAsync("an instance cannot use its database", FailsWith("database"), random);
        deployment.LinkDatabase(name);
        await WhenBothWorkAsync();
    }

    /// <summary>Without it, the instance's worker is refused, and so are its handlers' commits that start a workflow.</summary>
    private async Task RevokeAsync(Random random)
    {
        var role = AccountDeployment.Names[AnyInstance(random)];
        await (_addingUsers ??= AddUsersAsync());
        await _root.Auth.EnableAsync();
        await WhenBothWorkAsync();
        await _root.Auth.RevokePermissionAsync(role, Workflows.Key, Workflows.End);
        await LastUntilAsync("an instance lacks a permission", FailsWith("permission"), random);
        await _root.Auth.GrantPermissionAsync(role, Workflows);
        await WhenBothWorkAsync();
        await _root.Auth.DisableAsync();
    }

    private async Task AddUsersAsync()
    {
        string[] prefixes = ["+workflows/", "+topics/", "+groups/", "+services/", "actorcluster/", "transfers/"];
        await _root.Auth.AddUserAsync("root", AccountDeployment.Password);
        foreach (var name in AccountDeployment.Names)
        {
            await _root.AddServiceUserAsync(name, AccountDeployment.Password, prefixes);
        }
    }

    /// <summary>Goes on a little longer, so that the other instance may or may not have taken the work when the fault ends.</summary>
    private async Task LastUntilAsync(string what, Func<ServiceReply, bool> holds, Random random)
    {
        await _root.WaitForServiceAsync(AccountApplication.Service, what, holds);
        await Task.Delay(random.Next(1000, 6000));
    }

    private Task WhenBothWorkAsync() => _root.WaitForServiceAsync(AccountApplication.Service, "both instances work", service =>
        service.Warnings.Count == 0 && Present(service) is [{ State: "working" }, { State: "working" }]);
}
