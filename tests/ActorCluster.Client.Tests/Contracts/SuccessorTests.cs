using System.Diagnostics;
using ActorCluster.Archive.Handovers;
using ActorCluster.Hocon;
using ActorCluster.Hosting;
using ActorCluster.ObjectStores;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Xunit;
using static ActorCluster.Tests.Client.Contracts.Orders;

namespace ActorCluster.Tests.Client.Contracts;

/// <summary>Deployments of a service whose embedded node has an ephemeral disk.</summary>
public sealed class SuccessorTests : IDisposable
{
    private const string Asked = "asks to take over";
    private const string Loss = "has replaced one that never answered";

    private static readonly Build Good = Build.Of<First.OrderPlaced>();

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-");
    private readonly DirectoryInfo _archive;
    private readonly Builds _builds;

    public SuccessorTests()
    {
        _archive = _folder.CreateSubdirectory("archive");
        File.WriteAllBytes(Path.Combine(_archive.FullName, "new-cluster"), []);
        _builds = new(services => services.AddActorCluster(node => node.Hocon = $$"""
            actorcluster {
              data-directory = {{HoconWriter.Quote(Path.Combine(_folder.FullName, $"{Guid.NewGuid():N}"))}}
              members.n1 { client = "127.0.0.1:0", http = "127.0.0.1:0", remoting = "127.0.0.1:0" }
              archive { location = {{HoconWriter.Quote(_archive.FullName)}}, restore-when-empty = on, handover-timeout = 6s }
            }
            """));
    }

    public void Dispose()
    {
        _builds.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_successor_that_would_fail_never_asks_the_old_instance()
    {
        var old = await StartProductionAsync();
        var invalid = Good.And(services => services.AddOptions<MailOptions>().Validate(_ => false, "no server").ValidateOnStart());
        var needy = Good.And(services => services.AddWorkflows(tasks => tasks.AddActivity<Notify>()));
        var cyclic = Good.And(services => services.AddSingleton<Relay>().AddWorkflows(tasks => tasks.AddActivity<Relay>()));
        var shifted = Build.Of<Inserted.OrderPlaced>();

        // A hosted service that takes the node makes it start before the host validates anything.
        foreach (var takesNode in new[] { false, true })
        {
            await Assert.ThrowsAsync<OptionsValidationException>(() => StartAsync(invalid, takesNode));
            var lack = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(needy, takesNode));
            var cycle = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(cyclic, takesNode));
            var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(shifted, takesNode));
            Assert.Contains("HttpClient", lack.Message);
            Assert.Contains("circular", cycle.Message);
            Assert.Contains("2 was Canceled, is Shipped", refusal.Message);
        }

        await Builds.ClusterOf(old).Keys.PutAsync("last", "1");
        Assert.DoesNotContain(_builds.Log.Lines, line => line.Contains(Asked));
        Assert.DoesNotContain(ReadSteps(), step => step.Contains("Requested"));

        var next = await StartAsync(Build.Of<Appended.OrderPlaced>().And(AddNodeActivity), takesNode: true);
        Assert.NotNull(await Builds.ClusterOf(next).Keys.GetAsync("last"));
        Assert.Contains(_builds.Log.Lines, line => line.Contains(Asked));
        Assert.DoesNotContain(WarningsOf(next), warning => warning.Contains(Loss));

        static void AddNodeActivity(IServiceCollection services) => services.AddWorkflows(tasks => tasks.AddActivity<Inspect>());
    }

    [Fact]
    public async Task A_successor_takes_over_although_a_validator_needs_the_node_that_is_being_resolved()
    {
        var old = await StartProductionAsync();
        await Builds.ClusterOf(old).Keys.PutAsync("last", "1");
        var build = Good.And(services => services.AddOptions<MailOptions>().Validate<ClusterNode>((_, _) => true).ValidateOnStart());

        var next = await StartAsync(build, takesNode: true);

        Assert.NotNull(await Builds.ClusterOf(next).Keys.GetAsync("last"));
    }

    [Fact]
    public async Task A_successor_takes_over_although_an_activity_needs_the_singleton_that_is_resolving_the_node()
    {
        var old = await StartProductionAsync();
        await Builds.ClusterOf(old).Keys.PutAsync("last", "1");
        var build = Good.And(services => services
            .AddSingleton<NodeUser>().AddHostedService(host => host.GetRequiredService<NodeUser>())
            .AddWorkflows(tasks => tasks.AddActivity<AskUser>()));

        var next = await _builds.StartAsync(build);

        Assert.NotNull(await Builds.ClusterOf(next).Keys.GetAsync("last"));
    }

    [Fact]
    public async Task A_successor_with_a_cycle_through_a_factory_never_asks_the_old_instance()
    {
        await StartProductionAsync();
        var build = Good.And(services => services
            .AddSingleton(host => new Relay(host.GetRequiredService<Relay>())).AddWorkflows(tasks => tasks.AddActivity<Relay>()));

        Assert.Contains("circular", await _builds.RefusalOfAsync(build));
        Assert.DoesNotContain(_builds.Log.Lines, line => line.Contains(Asked));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_successor_that_takes_the_node_and_lacks_a_registration_never_asks_the_old_instance(bool isInValidator)
    {
        await StartProductionAsync();
        var validating = Good.And(services => services.AddOptions<MailOptions>().Validate<HttpClient>((_, _) => true).ValidateOnStart());
        var making = Good.And(services => services
            .AddSingleton(host => new Notify(host.GetRequiredService<HttpClient>())).AddWorkflows(tasks => tasks.AddActivity<Notify>()));

        var lack = await Assert.ThrowsAsync<InvalidOperationException>(
            () => StartAsync(isInValidator ? validating : making, takesNode: true));

        Assert.Contains("HttpClient", lack.Message);
        Assert.DoesNotContain(_builds.Log.Lines, line => line.Contains(Asked));
    }

    [Fact]
    public async Task A_renamed_service_takes_over_only_once_it_declares_that()
    {
        var old = await StartProductionAsync();
        var renamed = Good with { Service = "store" };

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => _builds.StartAsync(renamed));

        Assert.Contains("belongs to service 'shop'", refusal.Message);
        Assert.DoesNotContain(_builds.Log.Lines, line => line.Contains(Asked));
        await Builds.ClusterOf(old).Keys.PutAsync("last", "1");
        var next = await _builds.StartAsync(renamed with { Declare = service => service.TakeOver(from: "shop") });
        Assert.NotNull(await Builds.ClusterOf(next).Keys.GetAsync("last"));
    }

    [FactNeeding("unix")]
    public async Task An_instance_hands_over_although_one_of_its_reads_never_ends()
    {
        await StartProductionAsync();
        var last = StepFiles().Where(file => File.ReadAllText(file.FullName).Contains("Contracts")).MaxBy(file => file.Name)!;
        var pipe = Path.Combine(last.DirectoryName!, $"{int.Parse(last.Name) + 1}".PadLeft(last.Name.Length, '0'));
        using var making = Process.Start(ForeignProgram.Command("mkfifo", pipe))!;
        await making.WaitForExitAsync();

        // A pipe opens once it has a reader, which then waits for as long as this end is open.
        await using var silence = await Task.Run(() => new FileStream(pipe, FileMode.Open, FileAccess.Write, FileShare.ReadWrite));
        File.Delete(pipe);
        var next = await _builds.StartAsync(Good);

        Assert.DoesNotContain(WarningsOf(next), warning => warning.Contains(Loss));
    }

    [Fact]
    public async Task The_successor_of_a_silent_instance_shows_a_warning()
    {
        var old = await StartProductionAsync();
        await old.Services.GetRequiredService<ClusterNode>().System.Terminate();

        var next = await _builds.StartAsync(Good);

        Assert.Contains(WarningsOf(next), warning => warning.Contains(Loss));
    }

    [Fact]
    public async Task A_step_is_read_although_the_store_never_answers_the_first_request()
    {
        using var store = ObjectStore.Open(_archive.FullName, keyFile: null);
        var stalling = new StallingStore(store);
        var request = new HandoverRequest(stalling, cluster: "", TimeSpan.FromSeconds(1), Assert.Fail, default);

        Assert.Equal(SuccessorStatus.Taken, await request.WaitAsync());
        await Eventually.HoldsAsync("the first request is given up", () => stalling.First!.IsCanceled);
    }

    private static IEnumerable<string> WarningsOf(IHost host)
    {
        var replica = host.Services.GetRequiredService<ClusterNode>().Replica;
        return replica.Node.Features.SelectMany(feature => feature.Warnings(replica, withCauses: true));
    }

    private Task<IHost> StartAsync(Build build, bool takesNode) =>
        _builds.StartAsync(takesNode ? build.And(services => services.AddHostedService<NodeUser>()) : build);

    private async Task<IHost> StartProductionAsync()
    {
        var host = await _builds.StartAsync(Good);
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await Eventually.HoldsAsync("it is ready", async () => (await health.CheckHealthAsync()).Status == HealthStatus.Healthy);
        await Eventually.HoldsAsync("the archive has its contract", () => ReadSteps().Any(step => step.Contains("Contracts")));
        return host;
    }

    private IEnumerable<FileInfo> StepFiles() => _archive.EnumerateDirectories("handover", SearchOption.AllDirectories)
        .SelectMany(steps => steps.EnumerateFiles()).Where(file => file.Name.All(char.IsAsciiDigit));

    private IEnumerable<string> ReadSteps() => StepFiles().Select(file => File.ReadAllText(file.FullName));

    private sealed class MailOptions;

    private sealed class Notify(HttpClient http) : TaskActivity<string, string>
    {
        public override Task<string> RunAsync(TaskActivityContext context, string input) => Task.FromResult($"{http.BaseAddress}");
    }

    private sealed class Relay(Relay next) : TaskActivity<string, string>
    {
        public override Task<string> RunAsync(TaskActivityContext context, string input) => next.RunAsync(context, input);
    }

    private sealed class Inspect(ClusterNode node) : TaskActivity<string, string>
    {
        public override Task<string> RunAsync(TaskActivityContext context, string input) => Task.FromResult($"{node.Name}");
    }

    private sealed class AskUser(NodeUser user) : TaskActivity<string, bool>
    {
        public override Task<bool> RunAsync(TaskActivityContext context, string input) => Task.FromResult(user.ExecuteTask is not null);
    }

    private sealed class NodeUser(ClusterNode node) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => node.WhenServing;
    }

    private sealed class StallingStore(IObjectStore store) : IObjectStore
    {
        public Task<byte[]?>? First { get; private set; }

        public string Location => store.Location;

        public Task<byte[]?> GetAsync(string name, CancellationToken cancellation) => First is null
            ? First = new TaskCompletionSource<byte[]?>().Task.WaitAsync(cancellation)
            : store.GetAsync(name, cancellation);

        public Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
            store.CreateAsync(name, content, cancellation);

        public IAsyncEnumerable<StoredObject> ListAsync(string prefix, CancellationToken cancellation) =>
            store.ListAsync(prefix, cancellation);

        public Task DeleteAsync(string name, CancellationToken cancellation) => store.DeleteAsync(name, cancellation);

        public void Dispose() => store.Dispose();
    }
}
