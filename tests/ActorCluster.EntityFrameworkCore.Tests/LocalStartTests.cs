using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Testing;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static ActorCluster.Tests.EntityFrameworkCore.Members;

namespace ActorCluster.Tests.EntityFrameworkCore;

/// <summary>Where a host puts its local tables, and which hosts cannot have any.</summary>
public sealed class LocalStartTests(SharedNode node) : DatabaseTest(node)
{
    public static TheoryData<string> Mistakes => ["outbox", "inbox", "names its spaces", "a connection string too"];

    public static TheoryData<int> Removals => [0, 1, 2, 3, 4];

    [Theory]
    [MemberData(nameof(Mistakes))]
    public async Task A_context_with_more_than_derived_rows_or_with_another_database_fails_the_start(string cause)
    {
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => ActorClusterTestHost.StartAsync(services =>
        {
            AddClub(services);
            _ = cause switch
            {
                "outbox" => services.AddOutbox<LocalDb<Old>>(),
                "inbox" => services.AddInbox<LocalDb<Old>>(),
                "names its spaces" => services.AddDbProjection<LocalDb<Old>, Tallying>("tenants", Members.Topic, "tenant-*"),
                _ => services.ConfigureDbContext<LocalDb<Old>>(db => db.UseSqlite("Data Source=:memory:")),
            };
        }));

        Assert.Contains(cause, refusal.Message);
    }

    [Theory]
    [MemberData(nameof(Removals))]
    public async Task A_projection_of_a_topic_that_removes_events_fails_the_start(int removal)
    {
        TopicSettings[] all =
        [
            new() { MaxAgeMs = 60_000 }, new() { MaxBytes = 1 << 20 }, new() { MaxEvents = 100 }, new() { RemoveConsumed = true },
            new() { Compact = true },
        ];
        var members = await CreateAsync(this, Cluster, Topic);
        await Cluster.InSpace(members.Space).Topics.UpdateAsync("visits", all[removal]);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            members.StartLocalAsync<Old>(services => services.AddDbProjection<LocalDb<Old>, Tallying>("visits", "visits")));

        Assert.Matches("projection 'visits' needs all its events.*a database of your own", refusal.Message);
    }

    [Fact]
    public async Task A_second_instance_cannot_start_in_the_same_folder()
    {
        var members = await CreateAsync(this, Cluster, Topic);
        await members.StartLocalAsync<Old>();

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => members.StartLocalAsync<Old>());

        Assert.Contains("a folder of its own", refusal.Message);
    }

    [Fact]
    public async Task An_embedded_node_has_the_file_in_its_folder_and_a_client_must_name_one()
    {
        var data = Directory.CreateDirectory(TablesFolder).FullName;
        foreach (var key in new[] { "before", "after" })
        {
            using var host = await StartHostAsync(services => services.AddActorCluster(options => options.ServesClients = false),
                ("ActorCluster:DataDirectory", data), ("ActorCluster:Members:n1:Client", "127.0.0.1:0"),
                ("ActorCluster:Members:n1:Http", "127.0.0.1:0"), ("ActorCluster:Members:n1:Remoting", "127.0.0.1:0"));

            Assert.Equal([key], await JoinAndListAsync(host.Services, key));
            Assert.Single(Directory.GetFiles(Path.Combine(data, "n1", "tables"), "*.db"));
            await host.StopAsync();
            host.Dispose();

            // This is all that a developer does to start over.
            Directory.Delete(Path.Combine(data, "n1"), recursive: true);
        }

        var plain = new ActorClusterClient(((ActorClusterClient)Cluster).Calls with { Skipping = null, Guard = new() });
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            StartHostAsync(services => services.AddSingleton<IActorCluster>(plain)));
        Assert.Contains("ActorClusterService:TablesFolder", refusal.Message);
    }

    [Fact]
    public async Task A_test_host_and_its_further_instances_have_temporary_files()
    {
        List<string> files = [];
        await using (var host = await ActorClusterTestHost.StartAsync(AddClub))
        {
            var second = await host.StartServiceAsync(AddClub);
            Assert.Equal(["ann"], await JoinAndListAsync(host.Services, "ann"));
            Assert.Equal(["ann", "bob"], await JoinAndListAsync(second.Services, "bob"));
            foreach (var services in new[] { host.Services, second.Services })
            {
                using var scope = services.CreateScope();
                files.Add(scope.ServiceProvider.GetRequiredService<LocalDb<Old>>().Database.GetDbConnection().DataSource);
            }

            Assert.Equal(2, files.Distinct().Count(File.Exists));
        }

        Assert.DoesNotContain(files, file => Directory.Exists(Path.GetDirectoryName(file)));
    }

    private static void AddClub(IServiceCollection services) =>
        services.AddActorClusterService("club").AddAggregate<Old>().AddLocalTables<LocalDb<Old>>();

    private static async Task<IHost> StartHostAsync(Action<IServiceCollection> addCluster, params (string Key, string Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = [.. settings.Select(each => $"--{each.Key}={each.Value}")] });
        addCluster(builder.Services);
        AddClub(builder.Services);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private static async Task<List<string>> JoinAndListAsync(IServiceProvider services, string key)
    {
        await services.GetRequiredService<IAggregateStore<Old>>().UpdateAsync(key, _ => [new Joined(key)]);
        await services.GetRequiredService<DbProjections<LocalDb<Old>>>().WaitAllAsync();
        using var scope = services.CreateScope();
        return await scope.ServiceProvider.GetRequiredService<LocalDb<Old>>().Set<Old>().Select(row => row.Id).Order().ToListAsync();
    }
}
