using System.Text.RegularExpressions;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using Xunit;
using Xunit.Sdk;

namespace ActorCluster.MultiNode.Tests.Services.Shop;

/// <summary>
/// Two instances of the template's service, a node with authentication, PostgreSQL behind PgBouncer, and Prometheus. The first test starts
/// them, because only a test can declare outside programs.
/// </summary>
public sealed class ShopDeployment : IAsyncLifetime
{
    public const string Service = "orders";
    public const string WorkflowPrefix = "+workflows/";

    private const string Monitor = "prometheus";

    internal static readonly string[] Permissions = [WorkflowPrefix, "+topics/orders", "actorcluster/projections/"];

    private static readonly string[] Names = ["a", "b"];

    private readonly PostgresServer _postgres = new();
    private readonly Stack<IAsyncDisposable> _started = [];
    private Task? _starting;

    internal ServedNode Node { get; private set; } = null!;

    internal ActorClusterClient Root { get; private set; } = null!;

    internal Prometheus Prometheus { get; private set; } = null!;

    /// <summary>A connection string that bypasses PgBouncer.</summary>
    internal string Database { get; private set; } = "";

    internal ShopInstance[] Instances { get; private set; } = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        while (_started.TryPop(out var part))
        {
            await part.DisposeAsync();
        }

        _postgres.Dispose();
    }

    /// <summary>Starts what does not run, and waits until both instances work and the node has no warning.</summary>
    internal async Task WhenHealthyAsync()
    {
        await (_starting ??= StartServersAsync());

        // One at a time, because each creates the tables if they are missing.
        foreach (var instance in Instances.Where(each => !each.IsRunning))
        {
            await instance.StartAsync();
        }

        await Root.WaitForServiceAsync(Service, "both instances work", BothWork);
        await WaitForWarningsAsync("the node has no warning", warnings => warnings.Count == 0);
    }

    /// <summary>The warnings that <c>actorcluster status</c> prints.</summary>
    internal async Task<IReadOnlyList<string>> ReadWarningsAsync() => (await Root.Members.GetStatusAsync()).Single().Warnings;

    /// <summary>Waits until this is the node's only warning.</summary>
    internal Task WhenWarnedAsync(string pattern) =>
        WaitForWarningsAsync($"the node warns only: {pattern}", warnings => warnings is [var only] && Regex.IsMatch(only, pattern));

    private async Task WaitForWarningsAsync(string what, Func<IReadOnlyList<string>, bool> holds)
    {
        IReadOnlyList<string> last = [];
        try
        {
            await Eventually.GetAsync(
                what, async () => holds(last = await ReadWarningsAsync()) ? last : null, everyMs: 200, Prometheus.Promised);
        }
        catch (XunitException late)
        {
            Assert.Fail($"{late.Message}. The warnings are: {string.Join("; ", last)}");
        }
    }

    private bool BothWork(ServiceReply service) => service.State == "working"
        && Instances.All(instance => service.Instances.Any(each => each.Id == instance.Id && each.State == "working"));

    private async Task StartServersAsync()
    {
        Database = _postgres.NewDatabase();
        var pooler = Own(new PgBouncer(Database));
        Node = Own(await ServedNode.AloneAsync("actorcluster.auth.bcrypt-cost = 4"));
        Prometheus = Own(Prometheus.AsInProductionWithLogin(Node.Http, Monitor, ShopInstance.Password));
        Root = Own(new ActorClusterClient(new ActorClusterClientOptions
        {
            Endpoints = Node.Client,
            User = "root",
            Password = ShopInstance.Password,
        }));
        Instances = [.. Names.Select(name => Own(new ShopInstance(name, Node.Client, pooler.Address, Database)))];
        await Root.Auth.AddUserAsync("root", ShopInstance.Password);
        foreach (var instance in Instances)
        {
            await Root.AddServiceUserAsync(instance.Name, ShopInstance.Password, [.. Permissions, $"+services/{Service}"]);
        }

        await Root.AddServiceUserAsync(Monitor, ShopInstance.Password, ["+metrics"]);
        await Root.Auth.EnableAsync();
        await Task.WhenAll(pooler.WhenReadyAsync(), Prometheus.WhenReadyAsync());
    }

    private T Own<T>(T part)
        where T : IAsyncDisposable
    {
        _started.Push(part);
        return part;
    }
}
