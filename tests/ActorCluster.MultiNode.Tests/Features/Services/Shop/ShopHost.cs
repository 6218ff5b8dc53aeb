extern alias Template;

using System.Collections.Concurrent;
using ActorCluster.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OrderDb = Template::OrderDb;
using OrderService = Template::OrderService;
using ShopTables = Template::ActorCluster.TemplateShop.ShopTables;

namespace ActorCluster.MultiNode.Tests.Services.Shop;

public enum BankState
{
    Up,
    Down,
    Hanging,
}

/// <summary>
/// The project template's service as a process, with its own registration and defaults. It uses a cluster and PostgreSQL, and a bank that
/// a test can hold up. It ends with its input, and so with its parent.
/// </summary>
internal static class ShopHost
{
    public const string Command = "shop";

    public static async Task<int> RunAsync(string url, string cluster, string postgres)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls(url);
        builder.Logging.AddSimpleConsole(lines => lines.TimestampFormat = "HH:mm:ss.fff ")
            .AddFilter("Microsoft.AspNetCore", LogLevel.Warning).AddFilter("Microsoft.EntityFrameworkCore", LogLevel.None)
            .AddFilter("Microsoft.DurableTask", LogLevel.Warning);
        builder.Configuration.AddInMemoryCollection([new("ActorClusterService:MinInstances", "2")]);
        var bank = new SlowBank();
        var services = builder.Services.AddRoutingCore().AddActorClusterClient(cluster);
        ShopTables.AddOrdersIn(services, db => db.UseNpgsql(postgres));
        services.AddSingleton<Template::Bank>(bank);

        await using var app = builder.Build();
        app.MapPost("/orders/{id}", async (string id, OrderService orders) =>
            await orders.PlaceAsync(id, new("tea", 5)) ? Results.Ok() : Results.Conflict());
        app.MapGet("/paid", ListPaidAsync);
        app.MapPost("/bank/hold/{prefix}", bank.Hold);
        app.MapPost("/bank/release", bank.Release);
        app.MapPost("/bank/state/{state}", (BankState state) => bank.State = state);
        app.MapGet("/bank/held", () => bank.Held);
        await app.StartAsync();
        await Task.Factory.StartNew(Console.In.ReadToEnd, TaskCreationOptions.LongRunning);
        return 0;
    }

    private static async Task<IEnumerable<string>> ListPaidAsync(OrderService orders, CancellationToken stop)
    {
        List<Template::Order> all = [];
        while (await orders.ListAsync(after: all.LastOrDefault()?.Id ?? "", stop: stop) is [_, ..] page)
        {
            all.AddRange(page);
        }

        return all.Where(order => order.Status == "paid").Select(order => order.Id);
    }

    private sealed class SlowBank : Template::Bank
    {
        private readonly ConcurrentDictionary<string, uint> _held = [];
        private volatile Delay? _delay;

        public ICollection<string> Held => _held.Keys;

        public BankState State { get; set; }

        /// <summary>From now on, the charges of orders with this prefix wait.</summary>
        public void Hold(string prefix) => _delay = new(prefix, new(TaskCreationOptions.RunContinuationsAsynchronously));

        public void Release() => _delay?.Ended.TrySetResult();

        public override async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
        {
            if (State == BankState.Down)
            {
                throw new HttpRequestException("503 from the bank");
            }

            await Task.Delay(State == BankState.Hanging ? Timeout.Infinite : 0, stop);
            if (_delay is { } delay && idempotencyKey.StartsWith(delay.Prefix, StringComparison.Ordinal))
            {
                _held[idempotencyKey] = total;
                await delay.Ended.Task;
                _held.TryRemove(idempotencyKey, out _);
            }

            return await base.ChargeAsync(idempotencyKey, total, stop);
        }

        private sealed record Delay(string Prefix, TaskCompletionSource Ended);
    }
}
