using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Testing;
using ActorCluster.Wallet;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Examples;

/// <summary>The example in src/examples/ActorCluster.Wallet, on a test node.</summary>
public sealed class WalletTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-wallet-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public Task The_books_are_exact_under_faults() => FaultMode.RunAsync(faults => CheckBooksAsync(faults), seeds: Tier.Pick(2, 20));

    [Fact]
    public async Task A_payout_that_charges_twice_is_found()
    {
        var found = await Assert.ThrowsAsync<SeedFailedException>(() =>
            FaultMode.RunAsync(faults => CheckBooksAsync(faults, services => services.AddScoped<PayToBank, PayWithNewKey>())));
        Assert.Contains("activity PayToBank: run 1 succeeded, and was repeated", found.Faults);
        Assert.Contains("[20, 20", found.Message);
    }

    [Fact]
    [Long]
    public async Task A_top_up_that_is_credited_outside_the_handlers_commit_is_found()
    {
        var found = await Assert.ThrowsAsync<SeedFailedException>(() =>
            FaultMode.RunAsync(faults => CheckBooksAsync(faults, services => services.AddScoped<Cashier, CreditAtOnce>())));
        Assert.Contains("group books, event TopUp: run 1 succeeded, and was repeated", found.Faults);
    }

    [Fact]
    [Long]
    public Task Both_bugs_pass_without_faults() =>
        CheckBooksAsync(faults: null, services => services.AddScoped<PayToBank, PayWithNewKey>().AddScoped<Cashier, CreditAtOnce>());

    private async Task CheckBooksAsync(FaultMode? faults, Action<IServiceCollection>? plantBug = null)
    {
        await using var factory = new WebApplicationFactory<WalletDb>();
        var wallet = factory.WithWebHostBuilder(host => host
            .UseContentRoot(_folder.FullName)
            .UseEnvironment("Production")
            .UseSetting("Database", $"Data Source={Path.Combine(_folder.FullName, $"{faults?.Seed}.db")};Pooling=false")
            .ConfigureLogging(logging => logging.ClearProviders())
            .ConfigureTestServices(services =>
            {
                plantBug?.Invoke(services);
                services.UseActorClusterTestNode();
            }));
        wallet.Server.PreserveExecutionContext = true;
        var http = wallet.CreateClient();
        var clock = wallet.Services.GetRequiredService<ClusterTestClock>();

        Assert.Equal(HttpStatusCode.OK, await PostAsync("ann/top-ups?id=1&amount=100"));
        Assert.Equal(HttpStatusCode.Conflict, await PostAsync("ann/top-ups?id=1&amount=100"));
        Assert.Equal(HttpStatusCode.OK, await PostAsync("ann/transfers/bob?id=2&amount=70"));
        Assert.Equal(HttpStatusCode.OK, await PostAsync("ann/transfers/bob?id=2&amount=70"));
        Assert.Equal(HttpStatusCode.Conflict, await PostAsync("ann/transfers/bob?id=3&amount=70"));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync("ann/transfers/bob?id=4&amount=-5"));
        Assert.Equal(HttpStatusCode.OK, await PostAsync("bob/payouts/DE02?id=5&amount=20"));
        Assert.Equal(HttpStatusCode.OK, await PostAsync("bob/payouts/XX00?id=6&amount=45"));

        Assert.Equal([20u], wallet.Services.GetRequiredService<Bank>().Payments.Values.ToArray());
        Assert.Equal((30, 50), (await BalanceOfAsync("ann"), await BalanceOfAsync("bob")));
        Notice received = new("bob", "ann has sent you 70");
        Assert.Equal([received], await NoticesAsync());
        await clock.AdvanceAsync(TimeSpan.FromDays(1));
        Assert.Equal([received, new("ann", "your transfer of 70 was reviewed")], await NoticesAsync());

        async Task<HttpStatusCode> PostAsync(string path)
        {
            using var response = await (faults?.RetryAsync(SendAsync) ?? SendAsync());
            await wallet.Services.GetRequiredService<Outbox<WalletDb>>().FlushAsync();
            await clock.SettleAsync();
            return response.StatusCode;

            Task<HttpResponseMessage> SendAsync() => http.PostAsync($"/accounts/{path}", content: null);
        }

        async Task<int> BalanceOfAsync(string owner) =>
            (await http.GetFromJsonAsync<JsonElement>($"/accounts/{owner}")).GetProperty("state").GetProperty("balance").GetInt32();

        async Task<Notice[]> NoticesAsync() => (await http.GetFromJsonAsync<Notice[]>("/notices"))!;
    }

    private sealed class PayWithNewKey(Bank bank) : PayToBank(new Bank())
    {
        public override Task<bool> RunAsync(TaskActivityContext context, Withdrawn payout) =>
            bank.PayAsync($"{Guid.NewGuid()}", payout.Iban, payout.Amount);
    }

    private sealed class CreditAtOnce(IAggregateStore<Account> accounts) : Cashier, ITopicHandler<TopUp>
    {
        Task ITopicHandler<TopUp>.HandleAsync(TopicEvent<TopUp> topUp, CancellationToken stop) =>
            accounts.UpdateAsync(topUp.Data.Owner, requestId: $"{Guid.NewGuid()}", _ => [new Credited(topUp.Data.Amount)], stop);
    }
}
