using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.MultiNode.Tests.Faults;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Benchmarks.Payments;

/// <summary>Two hosts of the project template in this process, with one bank. They run through all rounds of <c>chaos</c>.</summary>
internal sealed class ShopDeployment : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-shop-");
    private readonly SlowBank _bank = new();
    private readonly List<IHost> _hosts = [];

    public static async Task<ShopDeployment> StartAsync(FaultCluster cluster)
    {
        var deployment = new ShopDeployment();
        await deployment.AddHostAsync(cluster);
        await deployment.AddHostAsync(cluster);
        return deployment;
    }

    public CancelLoad StartLoad(int seed) => new(_hosts.ConvertAll(host => host.Services), _bank, _bank.Refunds, seed);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        _hosts.ForEach(host => host.Dispose());
        _folder.Delete(recursive: true);
    }

    private async Task AddHostAsync(FaultCluster cluster)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterApi(_ => new ActorClusterClient(cluster.Calls()));
        builder.Configuration["ActorClusterService:TablesFolder"] = Path.Combine(_folder.FullName, $"{_hosts.Count}");
        builder.Services.AddOrders();
        builder.Services.AddSingleton<Bank>(_bank);
        _hosts.Add(builder.Build());
        await _hosts[^1].StartAsync();
    }

    /// <summary>Takes a moment before and after it books a charge, so that cancels arrive at each stage of a payment.</summary>
    private sealed class SlowBank : Bank
    {
        private const int LongestPauseMs = 100;

        /// <summary>The orders whose money it has given back.</summary>
        public ConcurrentDictionary<string, bool> Refunds { get; } = [];

        public override async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
        {
            await Task.Delay(Random.Shared.Next(LongestPauseMs));
            var isAccepted = await base.ChargeAsync(idempotencyKey, total, stop);
            await Task.Delay(Random.Shared.Next(LongestPauseMs));
            return isAccepted;
        }

        public override async Task<bool> RefundAsync(string idempotencyKey, CancellationToken stop)
        {
            var wasCharged = await base.RefundAsync(idempotencyKey, stop);
            if (wasCharged)
            {
                Refunds[idempotencyKey] = true;
            }

            return wasCharged;
        }
    }
}
