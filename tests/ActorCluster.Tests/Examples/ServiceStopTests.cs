extern alias Template;

using System.Net;
using ActorCluster.Client;
using ActorCluster.Core.Workflows;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Tests.Events;
using ActorCluster.Workflows;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace ActorCluster.Tests.Examples;

/// <summary>The project template behind a web server. Only a token ends the host's timeout.</summary>
public sealed class ServiceStopTests : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-stop-");
    private readonly EventNode _node = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly HeldBank _bank = new();
    private readonly TaskCompletionSource _requestHangs = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _requestMayGoOn = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WebApplication _app = null!;

    private IAggregateStore<Template::Order> Orders => _app.Services.GetRequiredService<IAggregateStore<Template::Order>>();

    public Task InitializeAsync() => _node.InitializeAsync();

    public async Task DisposeAsync()
    {
        _bank.MayRespond.TrySetResult();
        _http.Dispose();
        await _app.StopAsync();
        await _app.DisposeAsync();
        await _node.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_stream_of_changes_ends_with_the_host_and_a_running_charge_finishes()
    {
        await StartAsync(grace: "01:00:00");
        await PlaceAsync();
        using var changes = await _http.GetAsync("/orders/1/changes", HttpCompletionOption.ResponseHeadersRead);

        var stopping = _app.StopAsync();

        Assert.Contains("placed", await changes.Content.ReadAsStringAsync());
        _bank.MayRespond.SetResult();
        await stopping;
        Assert.Single(_bank.Charges);
    }

    [Fact]
    public async Task A_browser_gets_the_end_of_an_order_once_and_is_then_told_not_to_reconnect()
    {
        await StartAsync(grace: "00:00:05");
        Assert.Equal(HttpStatusCode.NoContent, (await _http.GetAsync("/orders/1/changes")).StatusCode);
        _bank.MayRespond.SetResult();
        await PlaceAsync();
        Assert.EndsWith("id: paid\n\n", await _http.GetStringAsync("/orders/1/changes"));

        _http.DefaultRequestHeaders.Add("Last-Event-ID", "placed");
        Assert.EndsWith("id: paid\n\n", await _http.GetStringAsync("/orders/1/changes"));

        _http.DefaultRequestHeaders.Clear();
        _http.DefaultRequestHeaders.Add("Last-Event-ID", "paid");
        Assert.Equal(HttpStatusCode.NoContent, (await _http.GetAsync("/orders/1/changes")).StatusCode);
    }

    [Fact]
    public async Task The_worker_drains_beside_a_request_that_hangs_and_keeps_its_time_after_the_hosts_timeout()
    {
        await StartAsync(grace: "00:00:05");
        await PlaceAsync();
        var request = _http.GetAsync("/hang");
        await _requestHangs.Task;
        using var timeout = new CancellationTokenSource();

        var stopping = _app.StopAsync(timeout.Token);
        await Eventually.HoldsAsync("the worker takes no more work", async () => await ReadWorkersAsync() is [{ Worker.IsStopping: true }]);
        Assert.False(request.IsCompleted);
        await timeout.CancelAsync();
        await Assert.ThrowsAsync<HttpRequestException>(() => request);
        _bank.MayRespond.SetResult();
        await stopping;

        Assert.Single(_bank.Charges);
    }

    [Fact]
    public async Task A_handler_that_finishes_during_the_stop_still_finds_new_rows_in_the_table()
    {
        LastQuery query = new();
        await StartAsync(grace: "00:00:05", services => services.AddSingleton(query).AddConsumer<Auditor>("audit"));
        _bank.MayRespond.SetResult();
        await PlaceAsync();
        await query.HasBegun.Task;

        var stopping = _app.StopAsync();
        await Eventually.HoldsAsync("the worker has stopped", async () => await ReadWorkersAsync() is []);
        await Orders.UpdateAsync("late", _ => [new Template::OrderPlaced("tea", 5)]);
        query.MayGoOn.SetResult();
        await stopping;

        Assert.Contains(await query.Found!, order => order.Id == "late");
    }

    [Fact]
    public async Task A_request_that_outlasts_the_grace_still_finds_new_rows_in_the_table()
    {
        await StartAsync(grace: "00:00:00");
        await Eventually.HoldsAsync("the worker is connected", async () => await ReadWorkersAsync() is [_]);
        var request = _http.GetStringAsync("/slow");
        await _requestHangs.Task;

        var stopping = _app.StopAsync();
        await Eventually.HoldsAsync("the worker has stopped", async () => await ReadWorkersAsync() is []);
        _requestMayGoOn.SetResult();

        Assert.Equal("late-1 late-2 late-3", await request);
        await stopping;
    }

    private async Task StartAsync(string grace, Action<IServiceCollection>? add = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Configuration.AddInMemoryCollection([new("ActorClusterService:RequestGrace", grace)]);
        builder.Services.AddRoutingCore().AddActorClusterClient($"{_node.Node.Settings.Self.Client}")
            .Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromHours(1));
        builder.Configuration["ActorClusterService:TablesFolder"] = Path.Combine(_folder.FullName, "tables");
        Template::Registration.AddOrders(builder.Services);
        builder.Services.AddSingleton<Template::Bank>(_bank);
        add?.Invoke(builder.Services);
        _app = builder.Build();

        // ASP.NET Core's analyzer of routes crashes if the call itself names a method of another assembly.
        Delegate follow = Template::OrderChanges.FollowAsync;
        _app.MapGet("/orders/{id}/changes", follow);
        _app.MapGet("/hang", (CancellationToken aborted) =>
        {
            _requestHangs.SetResult();
            return Task.Delay(Timeout.Infinite, aborted);
        });
        _app.MapGet("/slow", PlaceAndListLateAsync);
        await _app.StartAsync();
        _http.BaseAddress = new(_app.Urls.Single());
    }

    private async Task<string> PlaceAndListLateAsync(Template::OrderService orders)
    {
        _requestHangs.SetResult();
        await _requestMayGoOn.Task;
        List<Template::Order> listed = [];
        foreach (var number in Enumerable.Range(1, 3))
        {
            await orders.PlaceAsync($"late-{number}", new("tea", 5));
            listed = await orders.ListAsync();
        }

        return string.Join(' ', listed.Select(order => order.Id));
    }

    private async Task<IReadOnlyList<WorkerInfo>> ReadWorkersAsync() =>
        (await _node.Node.Replica.WorkflowService.AskAsync<WorkerList>(new WorkersQuery(), Consistency.Local, default)).Workers;

    private async Task PlaceAsync()
    {
        await using var scope = _app.Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<Template::OrderService>().PlaceAsync("1", new("tea", 5));
        await _bank.IsCalled.Task;
    }

    private sealed class HeldBank : Template::Bank
    {
        public TaskCompletionSource IsCalled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayRespond { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async Task<bool> ChargeAsync(string idempotencyKey, uint total, CancellationToken stop)
        {
            IsCalled.TrySetResult();
            await MayRespond.Task.WaitAsync(stop);
            return await base.ChargeAsync(idempotencyKey, total, stop);
        }
    }

    private sealed class LastQuery
    {
        public TaskCompletionSource HasBegun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayGoOn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<List<Template::Order>>? Found { get; set; }
    }

    private sealed class Auditor(LastQuery query, Template::OrderService orders, DbProjections<Template::OrderDb> tables)
        : ITopicHandler<Template::OrderPlaced>
    {
        public Task HandleAsync(TopicEvent<Template::OrderPlaced> received, CancellationToken cancellationToken) =>
            query.Found ??= QueryAsync(cancellationToken);

        private async Task<List<Template::Order>> QueryAsync(CancellationToken cancellation)
        {
            await tables.WaitAsync<Template::Order>(cancellation);
            query.HasBegun.SetResult();
            await query.MayGoOn.Task;
            await tables.WaitAsync<Template::Order>(cancellation);
            return await orders.ListAsync(stop: cancellation);
        }
    }
}
