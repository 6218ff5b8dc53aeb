using System.Collections.Concurrent;
using System.Diagnostics;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.MultiNode.Tests.Faults;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

[Collection(nameof(RunsAlone))]
public sealed class StreamizSpec : IAsyncLifetime
{
    private const int Keys = 20;

    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
    private readonly Dictionary<string, long> _counts = [];
    private readonly ConcurrentQueue<string?> _log = [];
    private FaultCluster _cluster = null!;
    private Process? _application;
    private int _sent;

    private string Endpoints => string.Join(',', _cluster.Nodes.Select(node => node.Client));

    private long Counted => _counts.Values.Sum();

    public async Task InitializeAsync() => _cluster = await FaultCluster.StartAsync(settings: FaultCluster.FewEntries, servesKafka: true);

    public async Task DisposeAsync()
    {
        await KillApplicationAsync();
        await _cluster.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    [Long]
    public async Task A_user_with_one_prefix_counts_exactly_through_a_kill_of_the_application()
    {
        await AddUserAsync();
        using var admin = new AdminClientBuilder(Login()).Build();
        await admin.CreateTopicsAsync([new() { Name = CountingApplication.Input }, new() { Name = CountingApplication.Output }]);
        await Assert.ThrowsAsync<CreateTopicsException>(() => admin.CreateTopicsAsync([new() { Name = "outside" }]));
        using var producer = new ProducerBuilder<string, string>(new ProducerConfig(Login()) { EnableIdempotence = true }).Build();
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig(Login()) { GroupId = "g" }).Build();
        consumer.Assign(new TopicPartitionOffset(CountingApplication.Output, 0, 0));
        await CountMoreAsync(producer, consumer);
        await KillApplicationAsync();
        await CountMoreAsync(producer, consumer);

        await Eventually.HoldsAsync("all words are counted", () => Follow(consumer) >= _sent);
        Assert.Equal(Enumerable.Repeat<long>(_sent / Keys, Keys), _counts.Values);
        var changelog = new ConfigResource { Type = ResourceType.Topic, Name = CountingApplication.Changelog };
        Assert.Equal("compact", (await admin.DescribeConfigsAsync([changelog]))[0].Entries["cleanup.policy"].Value);
    }

    [Fact]
    [Long]
    public async Task Counts_are_exact_through_kills_of_the_application_and_the_leader()
    {
        using var calls = _cluster.Calls();
        using var admin = new AdminClientBuilder(KafkaLoad.Common(_cluster)).Build();
        await admin.CreateTopicsAsync(
            [new() { Name = CountingApplication.Input, NumPartitions = 3 }, new() { Name = CountingApplication.Output }]);
        using var producer =
            new ProducerBuilder<string, string>(new ProducerConfig(KafkaLoad.Common(_cluster)) { EnableIdempotence = true }).Build();
        using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig(KafkaLoad.Common(_cluster)) { GroupId = "g" }).Build();
        consumer.Assign(new TopicPartitionOffset(CountingApplication.Output, 0, 0));
        await CountMoreAsync(producer, consumer);

        var changelog = new ConfigResource { Type = ResourceType.Topic, Name = CountingApplication.Changelog };
        await admin.IncrementalAlterConfigsAsync(new() { [changelog] = [new() { Name = "max.compaction.lag.ms", Value = "100" }] });
        for (var round = 0; round < 2; round++)
        {
            await KillApplicationAsync();
            await CountMoreAsync(producer, consumer);
            var leader = await _cluster.LeaderAsync();
            await leader.KillAsync();
            await CountMoreAsync(producer, consumer);
            leader.Start();
            await _cluster.WhenServingAsync();
            await CountMoreAsync(producer, consumer);
        }

        await Eventually.HoldsAsync("all words are counted", () => Follow(consumer) >= _sent);
        Assert.Equal(Enumerable.Repeat<long>(_sent / Keys, Keys), _counts.Values);
        var topics = new TopicsClient(calls);
        await Eventually.HoldsAsync("our own reader has each count once, and the changelog is compacted", async () =>
            await topics.ReadAsync(CountingApplication.Output).CountAsync() == _sent
            && await topics.ReadAsync(CountingApplication.Changelog).CountAsync() == Keys);
    }

    private async Task AddUserAsync()
    {
        const string user = CountingApplication.User;
        await using var client = new ActorClusterClient(new ActorClusterClientOptions { Endpoints = Endpoints });
        var auth = client.Auth;
        foreach (var name in new[] { "root", user })
        {
            await auth.AddUserAsync(name, CountingApplication.Password);
            await auth.AddRoleAsync(name);
            await auth.GrantRoleAsync(name, name);
        }

        foreach (var kind in new[] { "manage", "topics", "groups", "transactions" })
        {
            await auth.GrantPermissionAsync(user, RolePermission.ForPrefix(PermittedAccess.ReadWrite, $"+{kind}/counter-"));
        }

        await auth.EnableAsync();
    }

    private Dictionary<string, string> Login() => new(KafkaLoad.Common(_cluster))
    {
        ["security.protocol"] = "sasl_plaintext",
        ["sasl.mechanism"] = "PLAIN",
        ["sasl.username"] = CountingApplication.User,
        ["sasl.password"] = CountingApplication.Password,
    };

    /// <summary>Sends words until some new ones are counted. The application is then still at work on the last ones.</summary>
    private async Task CountMoreAsync(IProducer<string, string> producer, IConsumer<string, string> consumer)
    {
        var goal = _sent + (5 * Keys);
        var counting = Eventually.HoldsAsync("more words are counted", () =>
        {
            for (var key = 0; key < Keys; key++, _sent++)
            {
                producer.Produce(CountingApplication.Input, new() { Key = $"word{key}", Value = "1" });
            }

            return Follow(consumer) >= goal;
        });
        if (await Record.ExceptionAsync(() => counting) is { } failure)
        {
            Assert.Fail($"{failure.Message}\n{Counted} of {_sent} are counted.\n{string.Join('\n', _log.TakeLast(100))}");
        }
    }

    /// <summary>Keeps the application running, and checks that each count follows its predecessor.</summary>
    private long Follow(IConsumer<string, string> consumer)
    {
        if (_application is not { HasExited: false })
        {
            _application?.Dispose();
            _application = StartApplication();
        }

        while (consumer.Consume(0)?.Message is { } count)
        {
            _counts[count.Key] = _counts.GetValueOrDefault(count.Key) + 1;
            Assert.Equal($"{_counts[count.Key]}", count.Value);
        }

        return Counted;
    }

    private Process StartApplication()
    {
        string[] arguments =
            [typeof(StreamizSpec).Assembly.Location, CountingApplication.Command, string.Join(',', _cluster.KafkaAddresses), _folder];
        var process = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data);
        process.BeginErrorReadLine();
        process.OutputDataReceived += (_, line) => _log.Enqueue(line.Data);
        process.BeginOutputReadLine();
        return process;
    }

    private async Task KillApplicationAsync()
    {
        using var application = _application;
        _application = null;
        application?.Kill();
        await (application?.WaitForExitAsync() ?? Task.CompletedTask);
    }
}
