using ActorCluster.Client.Administration;
using ActorCluster.MultiNode.Tests.Services.Shop;

namespace ActorCluster.MultiNode.Tests.Services;

/// <summary>The work that must go on while one instance has a fault. A warning covers the rest.</summary>
internal enum ContinuedWork
{
    All,

    /// <summary>The instance keeps the table's lock until its call to the database ends.</summary>
    None,
}

/// <summary>What can go wrong with one instance, and how the cluster must show it.</summary>
/// <param name="Name">For people.</param>
/// <param name="Warning">A pattern for what follows the instance and its service in the node's warning.</param>
/// <param name="BeginAsync">Starts the fault.</param>
/// <param name="EndAsync">Ends it.</param>
internal sealed record InstanceFault(
    string Name, string Warning, Func<ShopDeployment, ShopInstance, Task> BeginAsync, Func<ShopDeployment, ShopInstance, Task> EndAsync)
{
    private const string Silent = "is silent";
    private const string NoDatabase = "is failing: its table 'Orders' cannot use its database";

    private static readonly RolePermission Workflows = RolePermission.ForPrefix(PermittedAccess.ReadWrite, ShopDeployment.WorkflowPrefix);

    public static IReadOnlyList<InstanceFault> All { get; } =
    [
        new("frozen", Silent, (_, instance) => instance.FreezeAsync(), Do(instance => instance.Thaw())) { LeavesTransactionOpen = true },
        new("without its database", NoDatabase, Do(instance => instance.DatabaseLink.Refuse()), Do(MendLinkToDatabase))
        {
            AlertCause = "database",
            KeepsPayments = true,
        },
        new("with a database that hangs", NoDatabase, Do(instance => instance.DatabaseLink.LoseAll()), Do(MendLinkToDatabase))
        {
            AlertCause = "database",
            Continued = ContinuedWork.None,
            LeavesTransactionOpen = true,
        },
        new(
            "without a permission", "is failing: its worker .* lacks a permission",
            (shop, instance) => shop.Root.Auth.RevokePermissionAsync(instance.Name, Workflows.Key, Workflows.End),
            (shop, instance) => shop.Root.Auth.GrantPermissionAsync(instance.Name, Workflows))
        {
            AlertCause = "permission",
            Detail = ShopDeployment.WorkflowPrefix,
        },
        new("cut off", Silent, Do(instance => instance.ClusterLink.LoseAll()), Do(instance => instance.ClusterLink.Mend())),
        new("gone", Silent, (_, instance) => instance.KillAsync(), (_, instance) => instance.StartAsync()),
    ];

    public ContinuedWork Continued { get; private init; }

    /// <summary>A part of the error, which only an administrator sees.</summary>
    public string? Detail { get; private init; }

    /// <summary>The cause that Prometheus must name; null for a silent instance.</summary>
    public string? AlertCause { get; private init; }

    /// <summary>Whether the instance can still finish the payments that it holds. Otherwise the other one must take them over.</summary>
    public bool KeepsPayments { get; private init; }

    /// <summary>Whether the instance cannot end the transaction of its table.</summary>
    public bool LeavesTransactionOpen { get; private init; }

    private static void MendLinkToDatabase(ShopInstance instance) => instance.DatabaseLink.Mend();

    private static Func<ShopDeployment, ShopInstance, Task> Do(Action<ShopInstance> action) => (_, instance) =>
    {
        action(instance);
        return Task.CompletedTask;
    };
}
